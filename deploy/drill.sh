#!/usr/bin/env bash
# Checks that your cluster survives the death of a node. It starts slow copies of a file, kills a
# node that runs one, and compares the results with the source. It asks before it kills.
#
#   deploy/drill.sh SOURCE DEST 'KILL COMMAND'
#
#   SOURCE        the URL of a file that all nodes can read, of about 64 MiB
#   DEST          the URL of a folder that all nodes can write; the drill adds and removes a subfolder
#   KILL COMMAND  a shell command that crashes a node; {} is replaced with the node's name
#
# Set GODWIT_SERVER to several nodes or a load balancer, and the variables for a root token and your
# certificates. $GODWIT is the program, by default godwit. $DRILL_TIMEOUT is how many seconds the
# drill waits for progress and for the takeover, by default 120.
#
# The exit code is 0 only if the node died, another node resumed its copies, and every copy is right.
set -Eeuo pipefail

godwit=${GODWIT:-godwit}
timeout=${DRILL_TIMEOUT:-120}
group=drill-$(date +%Y%m%d-%H%M%S)-$$-$RANDOM
reference=$group-0
copies=("$group"-{1..4})
# interrupted has the epoch of each copy that ran on the killed node, by its number.
interrupted=()

# die prints a message and exits. If the second argument names a transfer, it also explains the state of that transfer.
die() {
	[[ -z ${2:-} ]] || "$godwit" transfer explain "$2" >&2 || true
	printf 'drill: %s\n' "$1" >&2
	exit 1
}

# say prints a message. On a terminal, it breaks long lines between words.
say() {
	if [[ -t 1 ]]; then fold -s -w 80 <<<"$1"; else echo "$1"; fi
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

# query reads the output of a command into $record, with one line such as "progress.bytesDone 5" for each value.
query() {
	record=$("$godwit" "$@" -o json | awk '
		/^  "/ { parent = "" }
		{ gsub(/^ +|[",]/, ""); sub(/:$/, "", $1) }
		NF == 2 && $2 ~ /^[{[]$/ && parent == "" { parent = $1 "."; next }
		NF == 2 { print parent $1, $2 }')
}

show() { query "$1" show "$2"; }

# field prints the last value of a key in $record, or 0.
field() { awk -v key="$1" '$1 == key { value = $2 } END { print (value == "" ? 0 : value) }' <<<"$record"; }

mebibytes() { awk -v n="$1" 'BEGIN { printf "%.1f MiB", (n > 0 ? n : 0) / 1048576 }'; }

# await repeats a check until it succeeds, and otherwise fails with a message. The check may take a transfer's ID.
await() {
	local message=$1 check=$2 id=${3:-} deadline=$((SECONDS + timeout))
	until "$check" "$id"; do
		((SECONDS < deadline)) || die "$message within $timeout s" "$id"
		sleep 0.5
	done
}

clean_up() {
	local code=$? id
	trap '' INT TERM HUP PIPE
	set +e
	# The members of a group can be removed only after it has ended.
	for id in "$reference" "${copies[@]}"; do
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

# require_two_nodes fails unless two nodes accept jobs, so that one of them can take over from any killed node.
require_two_nodes() {
	local usable
	query node ls
	usable=$(awk '
		$1 == "nodes.name" { name = $2 }
		$1 == "nodes.state" && $2 == "ALIVE" { usable[name] = 1 }
		$1 == "nodes.impairment" || $1 == "nodes.cordoned" { usable[name] = 0 }
		END { for (name in usable) count += usable[name]; print count + 0 }' <<<"$record")
	((usable < 2)) || return 0
	if (($(grep -c '^nodes\.name ' <<<"$record") == 1)); then
		die 'no other node could take over: the service has only one node; give all nodes the same --state-store'
	fi
	die "no other node could take over: two nodes must be ALIVE, and neither cordoned nor impaired; see 'godwit node ls'"
}

has_ended() { [[ $(field status) =~ ^(COMPLETED|FAILED|CANCELED)$ ]]; }

# await_end waits for a transfer to end, for as long as it makes progress.
await_end() {
	local most_bytes=-1
	while await "$1 made no progress" has_advanced "$1" && ! has_ended; do
		sleep 0.5
	done
}

has_advanced() {
	local bytes
	show transfer "$1" || return 1
	bytes=$(field progress.bytesInFlight)
	has_ended || ((bytes > most_bytes)) || return 1
	most_bytes=$bytes
}

# start_copies makes one undisturbed copy to learn the checksum, and then starts copies that take a minute.
start_copies() {
	local id
	echo "Copying the source once, to compute its checksum."
	"$godwit" cp "$source" "$(file_of "$reference")" --id "$reference" --digest=sha256 --no-share --retries 3 \
		--detach --quiet >/dev/null
	await_end "$reference"
	[[ $(field status) == COMPLETED ]] || die 'cannot copy SOURCE to DEST' "$reference"
	size=$(field progress.bytesDone)
	checksum=$(field checksums.sha256)
	((size >= 1048576)) || die 'SOURCE must have at least 1 MiB'
	say "Starting ${#copies[@]} slow copies of $(mebibytes "$size") in the completion group $group."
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
	COMPLETED) die "$1 completed before the kill; try a larger SOURCE" ;;
	*) die "$1 is $(field status) before the kill" "$1" ;;
	esac
	[[ $(field response.resumable) == true ]] || die 'copies from SOURCE to DEST cannot resume; choose others'
}

set_rate() { "$godwit" transfer set "${copies[@]}" --limit-rate "$1" >/dev/null; }

lift_rate_limit() { set_rate 0; }

# kill_owner kills the node that runs the first copy, if the user agrees.
kill_owner() {
	local command answer id node_epoch
	require_two_nodes # a node reports a missing file root only after some seconds
	show transfer "${copies[0]}"
	victim=$(field owner.node)
	[[ $victim =~ ^[A-Za-z0-9][A-Za-z0-9._-]*$ ]] || die "invalid node name: $victim"
	command=${kill_command//\{\}/$victim}
	printf '%s runs a copy. Its other jobs are interrupted too.\nRun "%s"? [y/N] ' "$victim" "$command"
	read -r answer || true
	[[ -t 0 ]] || echo
	[[ $answer == [yY] || $answer == yes ]] || die 'canceled; no node was killed'
	for id in "${copies[@]}"; do
		await "$id is not running" is_running "$id"
		if [[ $(field owner.node) == "$victim" ]]; then
			interrupted[${id##*-}]=$(field owner.epoch)
		fi
	done
	((${#interrupted[@]} > 0)) || die "$victim runs no copy any more, and was not killed; try again"
	set_rate 1K # saves the records, which may not show yet that a copy has moved to this node
	show node "$victim"
	node_epoch=$(field epoch)
	bash -c "$command" || die 'the kill command failed'
	await "$victim did not die" has_died
	for id in "${!interrupted[@]}"; do
		await "no other node resumed file-$id.bin" was_taken_over "$group-$id"
	done
	((${#interrupted[@]} > 0)) || die "all copies left $victim to balance the load before it died; try again"
}

# is_running reports whether a copy has sent a request from the node that owns it.
is_running() {
	show transfer "$1" && [[ $(field status) == RUNNING && $(field attemptHistory.node) == "$(field owner.node)" ]]
}

# has_died reports whether the killed node is dead, has left the cluster, or was restarted since $node_epoch.
has_died() {
	if show node "$victim" 2>/dev/null; then
		[[ $(field state) == DEAD || $(field epoch) -gt $node_epoch ]]
	else
		(($? == 4)) # not found
	fi
}

# was_taken_over reports whether another node continued a copy after the killed node died. It exits if that can no
# longer happen. A copy that load balancing moved away just before the kill is removed from $interrupted.
was_taken_over() {
	local fate
	show transfer "$1" || return 1
	fate=$(fate_of_copy)
	[[ $fate != resumed ]] || return 0
	! has_ended || die "$1 is $(field status), and no other node resumed it" "$1"
	(($(field owner.epoch) > interrupted[${1##*-}])) || return 1
	if [[ $fate == drained ]]; then
		die "the kill was a graceful stop: $victim handed its copies over; use a command that crashes it, such as kill -KILL"
	elif [[ -z $fate || $(field owner.node) == "$victim" ]]; then # no fate: it restarted before its death was detected
		die "$victim came back before the other nodes took over; keep it down for longer, and try again"
	elif [[ $fate == balanced ]]; then
		unset "interrupted[${1##*-}]"
		return 0
	fi
	return 1
}

# fate_of_copy prints why the transfer in $record left the killed node: died, drained, balanced or nothing. It prints
# "resumed" instead of "died" once a request of another node was accepted. Some backends record no status for that.
fate_of_copy() {
	awk -v victim="$victim" '
		$1 == "attemptHistory.statusCode" { status = $2; failed = 0 }
		$1 == "attemptHistory.error" { failed = 1 }
		$1 == "attemptHistory.node" { node = $2 }
		$1 == "attemptHistory.node" && node != victim && fate == "died" && !failed && (status > 0 || !has_status) { resumed = 1 }
		$1 == "attemptHistory.endReason" && node == victim { fate = $2; has_status = status > 0 }
		END { print (resumed ? "resumed" : fate) }' <<<"$record"
}

# was_resumed reports whether the transfer in $record continued from stored data.
was_resumed() { (($(field progress.restarts) == 0 && $(field attemptHistory.offset) + $(field attemptHistory.laterBytes) > 0)); }

report() {
	local id name status sum nodes problems=() layout='%-10s  %-9s  %-10s  %-9s  %-28s  %s\n'
	[[ ! -t 1 ]] || layout=${layout/28/18} # fits 80 columns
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
	say "$victim was killed while it ran ${#interrupted[@]} of the copies. Other nodes resumed them from the data already stored."
	say "All files are identical to their source. Start $victim again, unless it has restarted."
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
	require_two_nodes
	trap clean_up EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
	start_copies
	for id in "${copies[@]}"; do
		await "$id stored no data" has_stored_data "$id"
	done
	set_rate 1K # the copies must outlast the question
	kill_owner
	await 'cannot lift the rate limit' lift_rate_limit
	for id in "${copies[@]}"; do
		await_end "$id" # the report names the failures
	done
	report
}

main "$@"
