#!/usr/bin/env bash
# try_page.sh PAGE...: runs the ```sh blocks of pages in order, in one shell, as a reader would. It
# stops at the first command that fails. It runs in its own folder, with build/distkv in the PATH.
# Several pages share the planet of the first: their own line `distkv dev ... &` is left out.
# A line that ends in `# prints: WORDS` must print those words.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
pages=("${@/#/$PWD/}")
export PATH=$PWD/build:$PATH
folder=$(mktemp -d)
cd "$folder"
# Stops any process that the page has left running.
end() {
    local code=$?
    set +x
    [[ $code -eq 0 ]] || find "$folder" -maxdepth 2 -name '*.log' -exec tail -n 5 {} +
    jobs -p | xargs -r kill -9 2>/dev/null || true
    rm -rf "$folder"
    exit "$code"
}
trap end EXIT
trap 'exit 124' TERM
for page in "${pages[@]}"; do
    awk '/^```/ {inside = $0 == "```sh"; next} inside' "$page" >of_page
    [[ -s of_page ]] || { echo "$page has no commands" >&2 && exit 1; }
    [[ ! -e commands ]] || sed -i '/^distkv dev .*&$/d' of_page
    sed -E "s/^(.*[^ ]) +# prints: (.*)/said=\$(\1); grep -wF -- '\2' <<<\"\$said\"/" of_page >>commands
done
set -x
source ./commands
