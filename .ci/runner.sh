# shellcheck shell=bash
# Runs the steps of .ci/run, remembers those that passed, and prints the results. A step is a shell function.

strict=false # continue after a failure, and count a skipped check as one
selected=    # the steps to run; empty for all steps of the tier
may_skip=    # the steps that may skip checks in a strict run
passed_dir=  # has a file for each step that passed on this tree; empty if passes are not remembered
background_pid=

# start_run creates the folder for temporary files, and arranges for the summary.
start_run() {
	work=$(mktemp -d)
	results=$work/results
	touch "$results"
	trap print_summary EXIT
	trap 'exit 130' INT # go test exits normally after Ctrl-C, so bash would start the next step
}

# steps_of prints the steps of a tier without running them.
# shellcheck disable=SC2317 # the tier calls these functions
steps_of() (
	run_steps() { printf '%s\n' "$@"; }
	start_background() { run_steps "$@"; }
	"$1"
)

# remember_passes makes the run omit the steps that passed on the same files, with the same Go and release targets.
# The records are in the git folder, so that a restored cache cannot bring them to another machine.
remember_passes() {
	tree=$(tree_hash)
	passed_dir=$(git rev-parse --git-path ci-passed)/$(echo "$tree $(go version) ${RELEASE_TARGETS:-}" | git hash-object --stdin)
	mkdir -p "$passed_dir"
}

# tree_hash prints a hash of all files that git does not ignore, whether or not they are committed.
tree_hash() {
	local -x GIT_INDEX_FILE=$work/index
	{ [[ -e $GIT_INDEX_FILE ]] || git read-tree HEAD; } && git add --all && git write-tree
}

is_tree_unchanged() { [[ $(tree_hash) == "$tree" ]]; }

# run_steps runs steps in order. Never call it in a condition or before || or &&: bash would then ignore set -e in
# the steps, and only their last command could fail them.
run_steps() {
	local step
	for step in "$@"; do
		if [[ $step == install* ]]; then
			run_step "$step" # it depends on the machine rather than the tree, and is quick if nothing is missing
		elif [[ -n $selected && "$selected " != *" $step "* ]]; then
			continue
		elif [[ -n $passed_dir && -e $passed_dir/$step ]]; then
			add_result "$step" ok - 'passed earlier'
		else
			run_step "$step"
		fi
		kill -0 "$background_pid" 2>/dev/null || wait_for_background # report its failure early
	done
}

# run_step runs one step and records its result. Unless the run is strict, a failure ends the run.
run_step() {
	local current_step=$1 start=$SECONDS status result=ok note
	printf '\n== %s\n' "$current_step"
	: >"$work/skipped"
	set +e
	(
		set -e
		"$current_step"
	)
	status=$?
	set -e
	note=$(awk '!seen[$0]++ { printf "%s%s", (NR > 1 ? "; " : ""), $0 }' "$work/skipped")
	if ((status != 0)); then
		result=FAILED
	elif [[ -n $note ]]; then
		result=skipped
		if $strict && [[ "$may_skip " != *" $current_step "* ]]; then
			result=SKIPPED
		fi
	elif [[ -n $passed_dir ]] && is_tree_unchanged; then
		touch "$passed_dir/$current_step"
	fi
	add_result "$current_step" "$result" "$((SECONDS - start)) s" "$note"
	printf '== %s: %s, %d s\n' "$current_step" "$result" $((SECONDS - start))
	$strict || ((status == 0)) || exit "$status"
}

# skipped reports that the current step omits a check, because the check cannot run on this machine.
skipped() {
	echo "skipped: $1"
	echo "$1" >>"$work/skipped"
}

table_row() { printf '%-18s %-8s %7s%s\n' "$1" "$2" "$3" "${4:+  $4}"; }

add_result() { table_row "$@" >>"$results"; }

# start_background runs steps at the lowest priority, with their own temporary files.
start_background() {
	mkdir -p "$work/background"
	set -m # start a process group, so that print_summary can stop all of it
	run_in_background "$@" >"$work/background.log" 2>&1 &
	background_pid=$!
	set +m
}

run_in_background() {
	local work=$work/background
	set +m
	renice 19 -p "$BASHPID" >/dev/null
	run_steps "$@"
}

wait_for_background() {
	[[ -n $background_pid ]] || return 0
	local status=0
	wait "$background_pid" || status=$?
	background_pid=
	if [[ -s $work/background.log ]]; then
		printf '\n==== output of the background steps\n'
		cat "$work/background.log"
	fi
	return "$status"
}

# print_summary prints the slowest tests and the table of results, and sets the exit code.
print_summary() {
	local status=$? problems
	[[ -z $background_pid ]] || kill -- "-$background_pid" 2>/dev/null || true
	echo
	[[ ! -s $work/durations ]] || sort -k 1,1 -k 2,2rn "$work/durations" | awk '++shown[$1] <= 8'
	table_row STEP RESULT TIME NOTE
	cat "$results"
	echo "total: $SECONDS s"
	problems=$(awk '
		$2 == "FAILED" { print $1 ": FAILED" }
		$2 == "SKIPPED" { print $1 ": SKIPPED; to accept that, pass --allow-skip " $1 }' "$results")
	if [[ -n $passed_dir ]] && ! is_tree_unchanged; then
		problems+="${problems:+$'\n'}FAILED: files changed during the run; see git status"
	fi
	if [[ -n $problems ]]; then
		echo "$problems"
		((status != 0)) || status=1
	elif ((status != 0)); then
		echo 'FAILED: the run did not finish'
	fi
	rm -rf "$work"
	exit "$status"
}
