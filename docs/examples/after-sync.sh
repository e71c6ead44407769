#!/bin/sh
# This script runs after every run of the sync, with the event as JSON on standard input.
set -eu
event=$(cat)
status=$(printf '%s' "$event" | jq -r .data.status)
changes=$(printf '%s' "$event" | jq '.data.counts | [.new, .changed, .repaired, .deleted] | add')

if [ "$status" != COMPLETED ]; then
	echo "the mirror is not complete: $status"
elif [ "$changes" -gt 0 ]; then
	echo "$changes files have changed" # replace this line with your own work
fi
