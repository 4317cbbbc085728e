# sidekiq_jobs.rb: Sidekiq with its default settings, at REDIS_URL. The worker requires this file.
require 'sidekiq'
require 'sidekiq/api'
require 'timeout'

class Note
  include Sidekiq::Worker

  def perform(text) = Sidekiq.redis { |redis| redis.rpush('notes', text) }
end

class Failing
  include Sidekiq::Worker
  sidekiq_options retry: 1
  sidekiq_retry_in { 3600 }

  def perform = raise('on purpose')
end

def wait(what)
  Timeout.timeout(60, RuntimeError, "not within 60 s: #{what}") { sleep 0.1 until yield }
end

def notes = Sidekiq.redis { |redis| redis.lrange('notes', 0, -1) }.sort

# Returns a page of the dashboard, as a web server would ask for it.
def page(path)
  answer = Rack::MockRequest.new(Sidekiq::Web).get(path, 'rack.session' => {})
  answer.ok? ? answer.body : raise("the dashboard answers #{path} with #{answer.status}")
end

def check_dashboard(processed)
  %w[/queues /retries /scheduled /morgue].each { |path| page(path) }
  worker = Sidekiq::ProcessSet.new.first['identity']
  raise 'the dashboard lacks the worker' unless page('/busy').include?(worker)
  raise 'the dashboard lacks the jobs' unless JSON.parse(page('/stats'))['sidekiq']['processed'] == processed

  shown = page('/').scan(%r{<h3 id="(\w+)">\s*([^<\s]+)\s*</h3>}).to_h
  lacking = Sidekiq::WebApplication::REDIS_KEYS - shown.keys
  raise "the dashboard lacks #{lacking}" unless lacking.empty?
end

unless Sidekiq.server?
  require 'sidekiq/web'
  texts = ('a'..'t').to_a
  Note.perform_in(1, 'z')
  Sidekiq::Client.push_bulk('class' => Note, 'args' => texts.map { |text| [text] })
  wait('the worker is listed') { Sidekiq::ProcessSet.new.to_a.size == 1 }

  Failing.perform_async
  wait('a job that has failed waits for its retry') { Sidekiq::RetrySet.new.size == 1 }
  Sidekiq::RetrySet.new.first.retry # retry_all would go on while the job fails fast enough.
  wait('it fails again') { Sidekiq::Stats.new.then { |all| all.retry_size + all.dead_size == 1 } }

  wait('each job has run once, the scheduled one too') { notes == texts + ['z'] }
  wait('the statistics have them all') { Sidekiq::Stats.new.processed == texts.size + 3 }
  check_dashboard(texts.size + 3)
end
