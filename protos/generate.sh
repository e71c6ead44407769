#!/usr/bin/env bash
# Regenerates the Go code beside the .proto files and the OpenAPI document. Needs protoc and the two
# plugins; versions are pinned so that the result does not depend on the machine.
set -euo pipefail
cd "$(dirname "$0")"
bin=$(mktemp -d)
trap 'rm -rf "$bin"' EXIT
GOBIN=$bin go install google.golang.org/protobuf/cmd/protoc-gen-go
GOBIN=$bin go install connectrpc.com/connect/v2/cmd/protoc-gen-connect-go
PATH=$bin:$PATH protoc -I . --go_out=. --go_opt=module=godwit/protos godwit/v1/*.proto godwit/*/v1/*.proto
PATH=$bin:$PATH protoc -I . --connect-go_out=. --connect-go_opt=module=godwit/protos godwit/v1/*.proto
protoc -I . --include_imports --include_source_info -o "$bin/api.pb" godwit/v1/*.proto
go run ../node/api/openapi/gen <"$bin/api.pb" >"$bin/openapi.yaml"
cp "$bin/openapi.yaml" ../node/api/openapi/openapi.yaml
