#!/usr/bin/env bash
# Checks that your cluster survives the death of a node. It starts slow copies of a file, kills a
# node that runs one, and compares the results with the source. It asks before it kills.
#
#   deploy/drill.sh SOURCE DEST 'KILL COMMAND'
#
#   SOURCE        the URL of a file that all nodes can read, of about 64 MiB
#   DEST          the URL of a folder that all nodes can write; the drill adds and removes a subfolder
#   KILL COMMAND  a shell command that kills a node; {} is replaced with the node's name
#
# Set GODWIT_SERVER to several nodes or a load balancer, and the variables for your token and
# certificates. $GODWIT is the program, by default godwit. $DRILL_TIMEOUT is how many seconds the
# drill waits for progress and for the takeover, by default 120.
#
# The exit code is 0 only if every copy is right, and those of the killed node were resumed.
set -Eeuo pipefail

godwit=${GODWIT:-godwit}
timeout=${DRILL_TIMEOUT:-120}
group=drill-$(date +%Y%m%d-%H%M%S)-$$-$RANDOM
reference=$group-0
copies=("$group"-{1..4})
# interrupted has the epoch of each copy that ran on the killed node, by its number.
interrupted=()

die() {
	printf 'drill: %s\n' "$*" >&2
	exit 1
}

usage() {
	sed -n '2,15s/^# \{0,1\}//p' "$0" >&2
	exit 2
}

# as_url turns an absolute path into the URL of that path on the nodes.
as_url() {
	case $1 in
	/*) printf 'file://%s\n' "$1" ;;
	*:*) printf '%s\n' "$1" ;;
	*) die "$1 must be a URL, REMOTE:PATH or an absolute path" ;;
	esac
}

file_of() { printf '%s/file-%s.bin\n' "$folder" "${1##*-}"; }

# show reads a transfer or a node into $record, with one line such as "progress.bytesDone 5" for each value.
show() {
	record=$("$godwit" "$1" show "$2" -o json | awk '
		/^  "/ { parent = "" }
		{ gsub(/^ +|[",]/, ""); sub(/:$/, "", $1) }
		NF == 2 && $2 ~ /^[{[]$/ && parent == "" { parent = $1 "."; next }
		NF == 2 { print parent $1, $2 }')
}

# field prints the last value of a key in $record, or 0.
field() { awk -v key="$1" '$1 == key { value = $2 } END { print (value == "" ? 0 : value) }' <<<"$record"; }

mebibytes() { awk -v n="$1" 'BEGIN { printf "%.1f MiB", (n > 0 ? n : 0) / 1048576 }'; }

# await repeats a command until it succeeds, and otherwise fails with a message.
await() {
	local message=$1 deadline=$((SECONDS + timeout))
	shift
	until "$@"; do
		((SECONDS < deadline)) || die "$message within $timeout s"
		sleep 0.5
	done
}

clean_up() {
	local code=$? id
	trap '' INT TERM HUP PIPE
	set +e
	# The members of a group can be removed only after it has ended.
	for id in "${copies[@]}"; do
		"$godwit" transfer cancel "$id"
	done >/dev/null 2>&1
	{
		"$godwit" completion enable "$group"
		"$godwit" completion wait "$group" --timeout "${timeout}s"
	} >/dev/null 2>&1
	remove completion rm "$group" || code=1
	for id in "$reference" "${copies[@]}"; do
		remove transfer rm "$id" || code=1
	done
	remove rm -r --yes "$folder/" || code=1
	exit "$code"
}

# remove runs a command that removes something which may not exist.
remove() {
	local output
	output=$("$godwit" "$@" 2>&1) || [[ $output == *not_found* ]] || {
		printf 'drill: cannot clean up; run: godwit %s\n%s\n' "$*" "$output" >&2
		return 1
	}
}

# start_copies makes one undisturbed copy to learn the checksum, and then starts copies that take a minute.
start_copies() {
	local id
	echo "Copying the source once, to compute its checksum."
	"$godwit" cp "$source" "$(file_of "$reference")" --id "$reference" --digest=sha256 --no-share --retries 3 --quiet
	show transfer "$reference"
	size=$(field progress.bytesDone)
	checksum=$(field checksums.sha256)
	((size >= 1048576)) || die 'SOURCE must have at least 1 MiB'
	echo "Starting ${#copies[@]} slow copies of $(mebibytes "$size") in the completion group $group."
	"$godwit" completion create "$group" >/dev/null
	for id in "${copies[@]}"; do
		"$godwit" cp "$source" "$(file_of "$id")" --id "$id" --checksum "sha256:$checksum" --no-share \
			--completion-group "$group" --connections 1 --limit-rate $((size / 60)) --detach --quiet >/dev/null
	done
	"$godwit" completion enable "$group" >/dev/null 2>&1
}

has_stored_data() {
	show transfer "$1" || return 1
	case $(field status) in
	QUEUED) return 1 ;;
	RUNNING) (($(field progress.bytesDone) > 0)) || return 1 ;;
	*) die "$1 is $(field status) before it stored a part; try a larger SOURCE" ;;
	esac
	[[ $(field response.resumable) == true ]] || die 'copies from SOURCE to DEST cannot resume; choose others'
}

set_rate() { "$godwit" transfer set "${copies[@]}" --limit-rate "$1" >/dev/null; }

# kill_owner kills the node that runs the first copy, if the user agrees.
kill_owner() {
	local command answer id node_epoch
	show transfer "${copies[0]}"
	victim=$(field owner.node)
	[[ $victim =~ ^[A-Za-z0-9][A-Za-z0-9._-]*$ ]] || die "invalid node name: $victim"
	command=${kill_command//\{\}/$victim}
	printf '%s runs a copy. Its other jobs are interrupted too.\nRun "%s"? [y/N] ' "$victim" "$command"
	read -r answer || true
	[[ -t 0 ]] || echo
	[[ $answer == [yY] || $answer == yes ]] || die 'canceled; no node was killed'
	for id in "${copies[@]}"; do
		show transfer "$id"
		if [[ $(field status) == RUNNING && $(field owner.node) == "$victim" ]]; then
			interrupted[${id##*-}]=$(field owner.epoch)
		fi
	done
	((${#interrupted[@]} > 0)) || die "$victim runs no copy any more, and was not killed; try again"
	show node "$victim"
	node_epoch=$(field epoch)
	bash -c "$command" || die 'the kill command failed'
	await "$victim did not die" has_died "$node_epoch"
	for id in "${!interrupted[@]}"; do
		await "no node took over file-$id.bin" has_new_owner "$id"
	done
}

# has_died reports whether the killed node is dead, has left the cluster, or was restarted since the given epoch.
has_died() {
	if show node "$victim" 2>/dev/null; then
		[[ $(field state) == DEAD || $(field epoch) -gt $1 ]]
	else
		(($? == 4)) # not found
	fi
}

has_new_owner() { show transfer "$group-$1" && (($(field owner.epoch) > interrupted[$1])); }

# was_resumed reports whether the transfer in $record continued from stored data.
was_resumed() { (($(field progress.restarts) == 0 && $(field attemptHistory.offset) + $(field attemptHistory.laterBytes) > 0)); }

report() {
	local id name status sum nodes problems=() layout='%-10s  %-9s  %-10s  %-9s  %-28s  %s\n'
	# shellcheck disable=SC2059 # the layout is a constant
	printf "\n$layout" FILE STATUS SIZE SHA-256 NODES 'FETCHED TWICE'
	for id in "${copies[@]}"; do
		show transfer "$id"
		name=file-${id##*-}.bin
		status=$(field status | tr '[:upper:]' '[:lower:]')
		sum=equal
		if [[ $status != completed || $(field checksums.sha256) != "$checksum" ]] ||
			! "$godwit" check --content --quiet "$source" "$(file_of "$id")" >&2; then
			sum=different
			problems+=("$name is $status, and differs from the source")
		fi
		if [[ -n ${interrupted[${id##*-}]:-} ]] && ! was_resumed; then
			problems+=("$name was not resumed from the data already stored")
		fi
		nodes=$(awk '$1 == "attemptHistory.node" && $2 != last { printf "%s%s", (last == "" ? "" : ", then "), $2; last = $2 }' <<<"$record")
		# shellcheck disable=SC2059
		printf "$layout" "$name" "$status" "$(mebibytes "$size")" "$sum" "$nodes" "$(mebibytes $(($(field progress.bytesOnWire) - size)))"
	done
	echo
	if ((${#problems[@]} > 0)); then
		printf 'Wrong: %s\n' "${problems[@]}"
		return 1
	fi
	echo "$victim was killed while it ran ${#interrupted[@]} of the copies. They resumed from the data already stored."
	echo "All files are identical to their source. Start $victim again, unless it has restarted."
}

main() {
	local id
	[[ $# == 3 && $3 == *{}* && $timeout =~ ^[1-9][0-9]*$ ]] || usage
	[[ -n ${GODWIT_SERVER:-} ]] || die 'set GODWIT_SERVER to the nodes of the cluster'
	source=$(as_url "$1")
	folder=$(as_url "$2")
	folder=${folder%/}/$group
	kill_command=$3
	"$godwit" node ls
	trap clean_up EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
	start_copies
	for id in "${copies[@]}"; do
		await "$id stored no data" has_stored_data "$id"
	done
	set_rate 1K # the copies must outlast the question
	kill_owner
	await 'cannot lift the rate limit' set_rate 0
	"$godwit" completion wait "$group" --timeout 1h --quiet >/dev/null || true # the report names the failures
	report
}

main "$@"
