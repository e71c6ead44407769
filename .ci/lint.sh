# shellcheck shell=bash
# The steps of .ci/run that check the source without running it.

# compile fills the build cache while the linters are being installed.
compile() { GOGC=400 go list -export ./cmd/godwit >/dev/null; }

# format runs the checks that need no compiled code.
format() {
	golangci-lint fmt --diff
	shellcheck --external-sources --check-sourced .ci/run .ci/skip-passed deploy/*.sh docs/examples/*.sh
	if has actionlint; then
		actionlint
	else
		skipped 'actionlint is not installed'
	fi
	if [[ -x $python_tools/ruff ]]; then
		"$python_tools/ruff" check --no-cache .
		"$python_tools/ruff" format --no-cache --check clients docs/examples
		"$python_tools/mypy" --strict --python-version 3.10 --cache-dir "$cache/mypy" clients/python/godwit clients/python/tests/typing_check.py
	else
		skipped 'ruff and mypy are not installed'
	fi
}

# lint runs the linters of .golangci.yml, which include go vet. With empty caches, they must first compile all tests.
# The packages of the current change therefore go first, and their results are cached for the second run.
lint() {
	local -x GOGC=300
	local changed
	mapfile -t changed < <(comm -12 <(changed_folders) <(go list -tags integration -f '{{.Dir}}' ./... | sort))
	((${#changed[@]} == 0)) || golangci-lint run --timeout 1h "${changed[@]}"
	golangci-lint run --timeout 1h ./...
}

# changed_folders prints the folders with Go files that are uncommitted, in the last commit, or not yet in origin/main.
changed_folders() {
	local base file
	base=$(git merge-base HEAD~ origin/main 2>/dev/null) || base=HEAD
	{ git diff --name-only "$base" -- '*.go' && git ls-files --others --exclude-standard '*.go'; } | while read -r file; do
		dirname "$PWD/$file"
	done | sort -u
}

# generated checks that the generated code matches the .proto files, apart from the version of protoc.
generated() {
	local current=true
	cp -r protos node/api/openapi/openapi.yaml "$work"
	./protos/generate.sh
	diff -r -u -I '^//.*protoc ' "$work/protos" protos || current=false
	diff -u "$work/openapi.yaml" node/api/openapi/openapi.yaml || current=false
	# Restore the original files.
	cp -r "$work/protos/." protos
	cp "$work/openapi.yaml" node/api/openapi
	$current || echo 'generated code is out of date; run go generate ./protos'
	$current
}

# macos builds the program for macOS. The gate only checks its types, in internal/repotest.
macos() { GOOS=darwin GOARCH=arm64 go build -o /dev/null ./cmd/godwit; }
