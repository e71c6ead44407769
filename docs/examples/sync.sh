#!/usr/bin/env bash
# Copies a folder through the API: creates a sync, previews it, runs it, prints its report and removes it.
# It needs curl and jq. If the service requires a token, set the variable TOKEN.
#
# Usage: sync.sh SERVER SOURCE_URL DESTINATION_URL
set -euo pipefail
server=$1
source=$2
destination=$3
name=example-$$-$RANDOM

# request prints the response to a path, on standard error if the request has failed.
request() {
	local response
	if ! response=$(curl -sS --fail-with-body -H @- "$server$1" "${@:2}" <<<"Authorization: Bearer ${TOKEN:-}"); then
		printf '%s\n' "$response" >&2
		return 1
	fi
	printf '%s\n' "$response"
}

# call calls a method for the sync. The second argument is a template for jq.
call() {
	local body
	body=$(jq -n --arg name "$name" --arg source "$source" --arg destination "$destination" "$2")
	request "/godwit.v1.SyncService/$1" -H 'Content-Type: application/json' -d "$body" >/dev/null
}

# finish waits for the end of the run, prints its report, and fails unless the run has completed.
finish() {
	local last
	last=$(request "/v1/syncs/$name?watch" | tail -n 1)
	if [[ $(jq -r .status <<<"$last") != COMPLETED ]]; then
		jq '{status, reason, error, failures}' <<<"$last" >&2
		return 1
	fi
	# A line without a path is the error of a report that broke off.
	request "/v1/syncs/$name/entries" |
		jq -r '"\(if .pending then "planned" else "done" end) \(.outcome) \(.path // error(.error.message))"'
}

call CreateSync "{sync: {\$name, template: {source: {url: \$source}, destination: {url: \$destination}}}}"
# The copied files stay. Keep a sync that will run again: its index saves work.
trap 'call DeleteSync "{\$name}"' EXIT

call RunSync "{\$name, dryRun: true}"
finish

call RunSync "{\$name}"
finish
