# A load of Sidekiq for tools/bench/bench_applications.py. It prints one line of JSON.
#
#     ruby sidekiq_load.rb PORT DATABASE SECONDS
#
# It starts a worker, which requires this file, and adds a job whenever one of 16 has run. The worker
# reports that through a pipe, so that the server hears only Sidekiq's own commands.
require 'json'
require 'sidekiq'

Redis.silence_deprecations = true # Debian's client would warn of each command of its Sidekiq.

REPORTS = 3 # The worker's descriptor of that pipe.

def now = Process.clock_gettime(Process::CLOCK_MONOTONIC)

class Timed
  include Sidekiq::Worker

  def perform(added) = IO.new(REPORTS, 'w', autoclose: false).syswrite("#{added}\n")
end

unless Sidekiq.server?
  port, database, seconds = ARGV.map(&:to_i)
  ENV['REDIS_URL'] = "redis://127.0.0.1:#{port}/#{database}"
  reports, its_end = IO.pipe
  worker = spawn('sidekiq', '--require', File.expand_path(__FILE__), out: File::NULL, REPORTS => its_end)
  its_end.close
  begin
    Timed.perform_async(now)
    reports.readline # The worker has started.
    began = now
    took_ms = []
    waiting = 16.times { Timed.perform_async(now) }
    while waiting.positive?
      added = reports.readline.to_f
      took_ms << (1000 * (now - added))
      now < began + seconds ? Timed.perform_async(now) : waiting -= 1
    end
    puts({ took_ms: took_ms, seconds: now - began }.to_json)
  ensure
    Process.kill('TERM', worker)
    Process.wait(worker)
  end
end
