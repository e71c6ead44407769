#!/usr/bin/env bash
# Runs a trial cluster on this machine, without Docker. It uses the program in $GODWIT,
# ./godwit in this repository or the one on the PATH, and otherwise builds it.
#
#   deploy/local.sh up [--tls] [--nodes N]   start the nodes that are not running; a larger N adds nodes
#   deploy/local.sh status                   list nodes
#   deploy/local.sh kill NODE                kill a node with SIGKILL, to watch the others take over
#   deploy/local.sh stop [NODE]              shut down gracefully
#   deploy/local.sh clean                    shut down, and remove all files
#
# All files are in ./godwit-local, or in $GODWIT_LOCAL. Ports are counted from $PORT, by default 7500:
# the APIs start at 7501, messages between nodes at 7521, and gossip at 7541.
set -Eeuo pipefail

home=${GODWIT_LOCAL:-$PWD/godwit-local}
chosen_program=${GODWIT:-}
port=${PORT:-7500}
# The nodes would read the client's variables as their own settings.
unset "${!GODWIT_@}"

die() {
	printf '%s\n' "$*" >&2
	exit 1
}

usage() {
	sed -n '2,12s/^# \{0,1\}//p' "$0" >&2
	exit 2
}

# find_program finds godwit, or builds it.
find_program() {
	local in_repository
	in_repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)/godwit
	if [[ -n $chosen_program ]]; then
		godwit=$(realpath "$chosen_program")
	elif [[ -x $in_repository ]]; then
		godwit=$in_repository
	elif command -v godwit >/dev/null; then
		godwit=$(command -v godwit)
	else
		command -v go >/dev/null || die 'cannot find godwit or Go: set GODWIT to the path of the program'
		echo 'building godwit …' >&2
		(cd "$(dirname "${BASH_SOURCE[0]}")/.." && CGO_ENABLED=0 go build -o "$home/godwit" ./cmd/godwit)
		godwit=$home/godwit
	fi
}

# load_settings reads the options of the cluster.
load_settings() {
	[[ -r $home/settings ]] || die "no cluster in $home; run 'deploy/local.sh up' first"
	# shellcheck source=/dev/null
	. "$home/settings"
}

# pid prints the process ID of a running node. It checks the command line, because IDs are reused.
pid() {
	local number
	number=$(cat "$home/$1/pid" 2>/dev/null) || return 1
	[[ $(ps -p "$number" -o args= 2>/dev/null) == *"--data-dir $home/$1 "* ]] || return 1
	printf '%s\n' "$number"
}

start_node() {
	local i=$1 name=n$1 keys=$home/certs seeds=() options=() other
	for other in $(seq "$nodes"); do
		((other == i)) || seeds+=(--join "127.0.0.1:$((port + 40 + other))")
	done
	if ((tls)); then
		keys=$home/certs/$name
		options=(--keys-dir "$keys")
	fi
	mkdir -p "$home/$name"
	nohup "$godwit" serve --name "$name" --data-dir "$home/$name" \
		--state-store "dir://$home/state" --file-root "$home/files" --egress-allow 127.0.0.0/8 \
		--secrets-key-file "$keys/secrets.key" --advertise 127.0.0.1 "${seeds[@]}" "${options[@]}" \
		--api-addr "127.0.0.1:$((port + i))" --remote-addr "127.0.0.1:$((port + 20 + i))" \
		--gossip-addr "127.0.0.1:$((port + 40 + i))" </dev/null >"$home/$name/out" 2>>"$home/$name/log" &
	echo $! >"$home/$name/pid"
}

# client_environment prints the variables that point the godwit command at the cluster.
client_environment() {
	local scheme=http i servers=()
	((tls)) && scheme=https
	for i in $(seq "$nodes"); do
		servers+=("$scheme://127.0.0.1:$((port + i))")
	done
	printf 'export GODWIT_SERVER=%s\n' "$(IFS=,; echo "${servers[*]}")"
	((tls)) || return 0
	printf 'export GODWIT_KEYS_DIR=%q\n' "$home/certs/me"
}

# client runs a godwit command against the cluster.
client() (
	# shellcheck source=/dev/null
	. "$home/env"
	"$godwit" "$@"
)

# wait_for_cluster returns when all nodes are alive.
wait_for_cluster() {
	local i deadline=$((SECONDS + 60))
	while ((SECONDS < deadline)); do
		for i in $(seq "$nodes"); do
			pid "n$i" >/dev/null || {
				tail -n 3 "$home/n$i/log" >&2
				die "n$i exited; see $home/n$i/log"
			}
		done
		[[ $(client node ls 2>/dev/null | grep -cw ALIVE) == "$nodes" ]] && return
		sleep 0.2
	done
	die "the nodes did not form a cluster within 60 s; see $home/n*/log"
}

up() {
	local tls=0 nodes=0 want_tls=0 want_nodes=0 i
	while (($# > 0)); do
		case $1 in
		--tls) want_tls=1 ;;
		--nodes)
			[[ ${2:-} =~ ^([1-9]|1[0-9])$ ]] || die '--nodes must be between 1 and 19'
			want_nodes=$2
			shift
			;;
		*) usage ;;
		esac
		shift
	done
	mkdir -p "$home"
	home=$(cd "$home" && pwd)
	if [[ -r $home/settings ]]; then
		load_settings
		((tls || !want_tls)) || die "the cluster does not use TLS; run 'deploy/local.sh clean' first"
		((want_nodes == 0 || want_nodes >= nodes)) || die "the cluster has $nodes nodes; for fewer, run 'deploy/local.sh clean' first"
	else
		find_program
		mkdir -p "$home/state" "$home/files"
		"$godwit" certs init "$home/certs" >/dev/null
		tls=$want_tls
		((want_nodes > 0)) || want_nodes=3
		((!tls)) || "$godwit" certs client "$home/certs" me >/dev/null
	fi
	while ((nodes < want_nodes)); do
		nodes=$((nodes + 1))
		((!tls)) || "$godwit" certs node "$home/certs" "n$nodes=127.0.0.1" >/dev/null
	done
	printf 'tls=%d nodes=%d port=%d godwit=%q\n' "$tls" "$nodes" "$port" "$godwit" >"$home/settings"
	client_environment >"$home/env"
	for i in $(seq "$nodes"); do
		pid "n$i" >/dev/null || start_node "$i"
	done
	wait_for_cluster
	client node ls
	cat <<TEXT

files: file://$home/files/…    state: $home/state    logs: $home/n*/log
To use the cluster:

  . $home/env
  $godwit node ls
TEXT
}

status() {
	load_settings
	local i number
	for i in $(seq "$nodes"); do
		if number=$(pid "n$i"); then
			printf 'n%d is running, process %s\n' "$i" "$number"
		else
			printf 'n%d is not running\n' "$i"
		fi
	done
	client node ls
}

# signal_nodes sends a signal to nodes, and waits until they exit.
signal_nodes() {
	local signal=$1 node number
	shift
	local -A running=()
	for node in "$@"; do
		number=$(pid "$node") || continue
		running[$node]=$number
		kill "-$signal" "$number" || true
	done
	for node in "${!running[@]}"; do
		while pid "$node" >/dev/null; do
			sleep 0.1
		done
		printf '%s exited\n' "$node"
	done
}

main() {
	local command=${1:-} all=() i
	(($# == 0)) || shift
	case $command in
	up)
		up "$@"
		return
		;;
	status | kill | stop | clean) ;;
	*) usage ;;
	esac
	load_settings
	for i in $(seq "$nodes"); do
		all+=("n$i")
	done
	case $command in
	status) status ;;
	kill)
		[[ " ${all[*]} " == *" ${1:-none} "* ]] || die "NODE must be one of ${all[*]}"
		signal_nodes KILL "$1"
		;;
	stop)
		[[ $# == 0 || " ${all[*]} " == *" $1 "* ]] || die "NODE must be one of ${all[*]}"
		if (($# > 0)); then signal_nodes TERM "$1"; else signal_nodes TERM "${all[@]}"; fi
		;;
	clean)
		signal_nodes TERM "${all[@]}"
		rm -rf "$home"
		;;
	esac
}

main "$@"
