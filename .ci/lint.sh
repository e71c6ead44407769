# shellcheck shell=bash
# The steps of .ci/run that check the source without running it.

# compile fills the build cache with all packages and tests, while the linters are being installed.
compile() { GOGC=400 go list -tags integration -test -export ./... >/dev/null; }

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
		"$python_tools/mypy" --strict --python-version 3.10 --cache-dir "$cache/mypy" clients/python/godwit
	else
		skipped 'ruff and mypy are not installed'
	fi
}

# lint runs the linters of .golangci.yml, which include go vet.
lint() { GOGC=200 golangci-lint run --timeout 1h ./...; }

# generated checks that the generated code matches the .proto files, apart from the version of protoc.
generated() {
	local current=true
	cp -r protos node/api/openapi/openapi.yaml node/api/reflection/health.binpb "$work"
	./protos/generate.sh
	diff -r -u -I '^//.*protoc ' "$work/protos" protos || current=false
	diff -u "$work/openapi.yaml" node/api/openapi/openapi.yaml || current=false
	cmp "$work/health.binpb" node/api/reflection/health.binpb || current=false
	# Restore the original files.
	cp -r "$work/protos/." protos
	cp "$work/openapi.yaml" node/api/openapi
	cp "$work/health.binpb" node/api/reflection
	$current || echo 'generated code is out of date; run go generate ./protos'
	$current
}

# macos builds the program for macOS. The gate only checks its types, in internal/repotest.
macos() { GOOS=darwin GOARCH=arm64 go build -o /dev/null ./cmd/godwit; }
