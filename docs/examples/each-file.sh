#!/bin/bash
# This script starts a task for each file that the event on standard input names. It can be repeated.
#
#   commands:
#     each-file:
#       argv: [/usr/local/bin/each-file.sh]
#       env: {IN: /srv/in, WORK: /srv/work, SERVER: 'http://127.0.0.1:7480', TOKEN_FILE: /etc/godwit/task.token}
#     process:
#       argv: [/usr/local/bin/process.sh]
#       env: {WORK: /srv/work}
#       limit: 2
#
# Your command "process" finds its file in the folder $WORK/$GODWIT_GROUP. It may delete the file, but must keep the
# folder. IN and WORK must be on one file system that all nodes share. Omit TOKEN_FILE if the service has no tokens.
set -euo pipefail

PATH=$PATH:/usr/local/bin
godwit=${GODWIT:-godwit}
export GODWIT_SERVER=$SERVER GODWIT_API_TOKEN_FILE=${TOKEN_FILE:-}

n=0
# Paths pass through Base64, because a name can contain newlines or bytes that are not UTF-8.
jq -r '.data.files[] | .rawPath // (.path | @base64)' | while read -r encoded; do
	path=$(base64 -d <<<"$encoded" && echo .) # the dot protects a final newline
	path=${path%.}
	id=$GODWIT_TASK_ID-$((++n))
	# The file is taken only once, because a later file may have the same name.
	if [[ ! -d $WORK/$id ]]; then
		mkdir -p "$WORK/$id.partial"
		[[ -e $WORK/$id.partial/${path##*/} ]] || mv "$IN/$path" "$WORK/$id.partial/"
		mv "$WORK/$id.partial" "$WORK/$id"
	fi
	# An enabled group without members runs its task immediately.
	"$godwit" completion create "$id" --exec process
	"$godwit" completion enable "$id"
done
