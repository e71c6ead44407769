# shellcheck shell=bash
# The steps of .ci/run that run tests. docs/dev/tests.md describes the tiers.

# The gate

# tests runs the README's command, and lists the tests that the step integration must repeat.
tests() {
	touch "$work/repeat.partial"
	GODWIT_TEST_REPEAT=$work/repeat.partial go test ./... | tee "$work/tests.log"
	mv "$work/repeat.partial" "$work/repeat" # after a failure, the list may be incomplete
	sed -nE 's/^ok\s+(\S+)\s+([0-9.]+)s$/tests \2 s \1/p' "$work/tests.log" >>"$work/durations"
}

# integration adds the suites of the whole program, the slower tests, real servers and the browser.
# If the step tests passed in the same run, it omits the tests that passed there.
integration() {
	local selection=(./...)
	report_missing_rights
	if [[ -e $work/repeat ]]; then
		packages_with_tagged_tests >"$work/tagged"
		mapfile -t selection < <(cut -f 1 "$work/repeat" "$work/tagged" | sort -u)
		selection=(-exec "'$PWD/.ci/skip-passed'" "${selection[@]}")
	fi
	GODWIT_TEST_REPEAT=$work/repeat go_test -tags integration -timeout 30m "${selection[@]}"
}

# packages_with_tagged_tests prints the folders in which the tag integration adds test files.
packages_with_tagged_tests() {
	local template=$'{{.Dir}}\t{{.TestGoFiles}}{{.XTestGoFiles}}'
	go list -f "$template" ./... | sort >"$work/untagged"
	go list -tags integration -f "$template" ./... | sort | comm -13 "$work/untagged" - | cut -f 1
}

python() { test_python_client "$PWD/clients/python" Direct BehindNginx WithTLS; }

# test_python_client tests the client in a folder. The other arguments select test classes, which run in parallel.
test_python_client() {
	go build -o "$work/bin/godwit" ./cmd/godwit
	printf '%s\n' "${@:2}" | PATH=$python_tools:$PATH PYTHONPATH=$1 GODWIT=$work/bin/godwit \
		xargs -P 2 -n 1 python3 -B -m unittest discover --start-directory clients/python/tests -k
}

# demo runs the README's other command, and its variant that restarts a single node.
demo() {
	go run ./cmd/godwit demo
	go run ./cmd/godwit demo --nodes 1 --transfers 2 --size 16M -o json
}

# chaos runs three nodes under kills, and then under mixed faults.
chaos() {
	run_chaos -scenario kill -duration 30s
	run_chaos -scenario torture -duration 30s
}

mapfile -t race_packages < <(sed '/^#/d; /^$/d' .ci/race-packages.txt)

# race_build compiles for the step race, using the CPU time that the steps before it leave.
race_build() { CGO_ENABLED=1 GOGC=400 go list -race -test -export "${race_packages[@]}" >/dev/null; }

# race omits the tag integration, and with it the tests that call speedtest.Full. Each package uses one processor,
# so three packages at a time keep two cores busy.
race() { go_test_race -p 3 "${race_packages[@]}"; }

# Before a release

# servers runs the long tests that mostly wait for real servers.
servers() {
	local list packages
	report_missing_rights
	install_object_stores
	install_sign_in_proxy
	install_from_debian /usr/bin/node:nodejs # a task's command under the systemd unit
	list=$(git grep --untracked -l '^func Test.*_Long(' -- '*.go' ':!chaos' ':!storage/backend/gcs' | sed 's|^|./|; s|/[^/]*$||' | sort -u)
	mapfile -t packages <<<"$list"
	long_tier go_test -tags integration -p 4 -count 1 -run '_Long$|^TestSuite$/rclone' -skip '^Test(ManyHistories|ManyTransfers|Cluster)_Long$' \
		"${packages[@]}" ./storage/backend/{ftp,web,webdav}
}

# chaos_more runs the fault scenarios that the gate omits.
chaos_more() {
	run_chaos -scenario partition -duration 30s
	run_chaos -scenario inbox -duration 25s
	run_chaos -scenario postgres -duration 12s -pause 700ms -transfers 10 -size 4194304
}

# The long tests of package chaos that run in virtual time.
readonly simulated_tests='^Test(SimulatedExpiry|SimulatedMaintenanceDay|AllNodesBroken)_Long$'

# long runs the long tests with faults in real time, and those of Google Cloud Storage.
long() {
	report_missing_rights
	[[ $(git rev-parse --is-shallow-repository) == false ]] || skipped 'the tests of earlier releases, which need a full clone'
	install_object_stores
	long_tier go_test -tags integration -timeout 40m -run '_Long$' -skip "BugsAreSeen|$simulated_tests" ./chaos ./chaos/nodes
	install_fake_gcs
	long_tier go_test -tags integration -run '_Long$' ./storage/backend/gcs
}

# model runs random cases against the models of a sync, a move and a feed, in virtual time.
model() { many_cases -parallel 4 -v -run '^Test((Sync|Move|Feed)Model$|WaitingModel)' ./actors/syncactor; }

# protocols runs random cases against the properties of each protocol's client.
# It runs by itself, because it uses all cores and the nodes of other tests would lose their leases.
protocols() { many_cases -v ./chaos/protocols; }

# simulation injects 100 faults for each seed in virtual time, and then runs the simulations of particular scenarios.
simulation() {
	go run -exec "$(in_memory)" ./chaos/cmd/chaos -simulate -clocks -seed "$(seed)" -seeds "$(sample 2 30)"
	many_cases -run "$simulated_tests" ./chaos
}

# seeded plants bugs, which the simulation or the property tests must find.
seeded() { many_cases -v -run BugsAreSeen ./chaos; }

# power_cuts kills a QEMU guest during and after each kind of job, on ext4 and FAT32.
power_cuts() {
	if [[ $(go env GOARCH) != amd64 ]]; then
		skipped 'power cuts, which need an amd64 machine'
		return
	fi
	install_power_cuts
	go run ./chaos/cmd/powercut -kernel "$kernel_dir" -seed "$(seed)" -jobs "$(sample get,sync,move-from,damaged '')"
}

# airflow runs the example operator under a real scheduler and triggerer.
airflow() {
	install_from_conda "${airflow_packages[@]}"
	[[ -x $airflow_tools/airflow ]] || return 0
	go build -o "$work/bin/godwit" ./cmd/godwit
	GODWIT=$work/bin/godwit PYTHONPATH=$PWD/clients/python "$airflow_tools/python3" -B clients/python/tests/airflow_check.py
}

# The nightly search

# random_tests repeats the packages that have random tests, with the seed of the search.
random_tests() {
	local list packages template='{{range .TestImports}}{{$.Dir}} {{println .}}{{end}}{{range .XTestImports}}{{$.Dir}} {{println .}}{{end}}'
	list=$(go list -tags integration -f "$template" ./... | sed -n '\|/chaos[/ ]|d; s| [^ ]*/internal/seedtest$||p' | sort -u)
	mapfile -t packages <<<"$list"
	go_test -tags integration -count 1 -timeout 30m "${packages[@]}" # the test cache ignores the seed
}

# long_forms runs all cases of the tests of which the gate runs a few, and the tests at the largest sizes.
long_forms() {
	local no_long_form='Simulation|KillNodeMidTransfer|KillGetToFile|BadRequests|BadFraming|TwoLengths|Secrets|ServeRefuses|Mirrors|Redirects'
	report_missing_rights
	install_object_stores
	long_tier go_test -tags integration -timeout 40m -skip "_Long\$|^Test($no_long_form)\$" ./chaos
	long_tier go_test -tags integration -run '^TestSuite//Move' ./storage/backend/...
	many_cases -run 'TestRoutes|TestMoveRemovesOnly|TestMovesOfOtherTools' ./cmd/godwit/systemtest
	many_cases -run TestCompletionModel ./cmd/godwit/internal/groups
	many_cases -run 'OutlastsEachKindOfPlace|WaitingTransfersShareOneProbe|^TestWarmSetUnchanged$' ./node/systemtest
	many_cases -p 1 -run '^Test(ManyHistories|ManyTransfers|SixtyFourNodes)_Long$' \
		./actors/internal/sharding/ownership ./node/api/ui/uitest ./chaos/scaleout
}

# race_full runs the race detector on all packages, except those that only start processes or have no goroutines.
race_full() {
	local list packages
	local processes='/(bench|chaos|deploy|docs|examples|uitest)' no_goroutines='^godwit/(internal/repotest|transfer|syncs(/batch|/filter|/plan)?$)'
	list=$(go list -tags integration ./... | grep -vE -e "$processes" -e "$no_goroutines")
	mapfile -t packages <<<"$list"
	go_test_race -tags integration -timeout 1h "${packages[@]}"
	# These long tests make concurrent calls.
	long_tier go_test_race -tags integration -run '^Test(Quotas|HTTP2Floods|StrictCalls|ShortSilenceIsForgiven)_Long$' ./node ./node/systemtest ./cluster
}

# fuzz runs each fuzz target for FUZZ_TIME.
fuzz() {
	local package target
	for package in $(go list -tags integration ./...); do
		for target in $(go test -tags integration -list '^Fuzz' "$package" | grep '^Fuzz' || true); do
			fuzz_target "$package" "$target" || { fuzzer_timed_out && fuzz_target "$package" "$target"; } || {
				tail -n 50 "$work/fuzz.log"
				return 1
			}
			printf '%s %s: %s\n' "$package" "$target" "$(grep -oE 'execs: [0-9]+' "$work/fuzz.log" | tail -n 1)"
		done
	done
}

fuzz_target() {
	go test -tags integration -run '^$' -fuzz "^$2\$" -fuzztime "${FUZZ_TIME:-30s}" -fuzzminimizetime 2s "$1" >"$work/fuzz.log" 2>&1
}

# fuzzer_timed_out reports whether the fuzzer missed its own deadline without a finding, as happens on a busy machine.
fuzzer_timed_out() { grep -q 'context deadline exceeded' "$work/fuzz.log" && ! grep -q 'Failing input' "$work/fuzz.log"; }

# Helpers

# seed prints the seed for random tests and faults. It is fixed unless the search or the user chose one, because one of
# thousands of new cases might fail for a reason that is unrelated to the change.
seed() { echo "${GODWIT_TEST_SEED:-1}"; }

# sample prints its first argument, or in the search its second.
sample() { if [[ ${GODWIT_TEST_SEARCH:-} == 1 ]]; then echo "$2"; else echo "$1"; fi; }

run_chaos() { go run ./chaos/cmd/chaos -seed "$(seed)" "$@"; }

# report_missing_rights reports the tests that skip themselves because they cannot make mounts and namespaces.
report_missing_rights() {
	if ((EUID != 0)) || ! unshare --mount --net true 2>/dev/null; then
		skipped 'the tests that need root, mounts and network namespaces'
	fi
}

# go_test_verbose runs a few tests with -v, and reports those that skip themselves.
go_test_verbose() {
	local name
	go test -v "$@" | tee "$work/verbose.log"
	sed -nE 's/^ *--- SKIP: (\S+).*/\1/p' "$work/verbose.log" | while read -r name; do
		skipped "$name"
	done
}

# go_test runs go test, and records the duration of each test for the summary. It omits vet, which the step lint runs.
go_test() {
	local status=0
	go test -json -vet=off "$@" | tee "$work/events" | jq --unbuffered -nrj -f .ci/events.jq || status=$?
	jq -r --arg step "$current_step" 'select(.Test and .Elapsed >= 1) | "\($step) \(.Elapsed) s \(.Package) \(.Test)"' \
		"$work/events" >>"$work/durations"
	return "$status"
}

# go_test_race runs tests under the race detector. It uses one processor, because the detector of Go 1.26 crashes if two
# goroutines of a synctest bubble receive from tickers at the same time. The skipped tests only start processes.
go_test_race() {
	# By default, each test binary sleeps for a second before it exits.
	CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 go_test -race -cpu 1 -timeout 30m -skip '^(TestScript|TestReleasedState)' "$@"
}

# long_tier runs a command with the long tests enabled. Without a seed, they would draw their own.
long_tier() {
	local -x GOFLAGS="$GOFLAGS${GODWIT_TEST_SEED:+ -count=1}" # the test cache ignores the seed
	PATH=$azurite_dir/bin:$nodejs_tools:$PATH:$s3_tools:$proxy_tools GODWIT_TEST_LONG=1 GODWIT_TEST_SEED=$(seed) "$@"
}

# many_cases runs the long form of tests with thousands of small cases. The timeout covers the whole of .ci/run all,
# because a background step gets almost no CPU time until the other steps finish.
many_cases() { long_tier go test -tags integration -exec "$(in_memory)" -timeout 4h "$@"; }

# in_memory prints a command prefix that saves a quarter of the CPU time at the cost of memory. Garbage is collected
# less often, and temporary files are in /dev/shm if that has 2 GiB free.
in_memory() {
	if df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 && $4 > 2 * 1024 * 1024 { enough = 1 } END { exit !enough }'; then
		echo env GOGC=400 TMPDIR=/dev/shm
	else
		echo env GOGC=400
	fi
}
