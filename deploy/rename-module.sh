#!/usr/bin/env bash
# Gives the Go module the path under which the repository is published, so that go get and go install find it.
# The names of the program, of the API and of stored records stay. It needs Go, git, perl and protoc.
#
#   deploy/rename-module.sh HOST/OWNER/godwit
set -Eeuo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

fail() {
	echo "rename-module.sh: $1" >&2
	exit 2
}

# replace changes the old path in some files, where it stands between two Perl patterns.
replace() { BEFORE=$1 AFTER=$2 perl -pi -e 's/(?:$ENV{BEFORE})\K\Q$ENV{OLD}\E(?=$ENV{AFTER})/$ENV{NEW}/g' "${@:3}"; }

OLD=$(go list -m)
NEW=${1:-}
export OLD NEW
[[ $# == 1 && $NEW =~ ^[a-z0-9-]+(\.[a-z0-9-]+)+(/[[:alnum:]_][[:alnum:]_.-]*)+$ ]] || fail 'usage: deploy/rename-module.sh HOST/OWNER/godwit'
command -v protoc >/dev/null || fail 'protoc is missing'
git diff --quiet HEAD || fail 'commit your changes first'
trap 'echo "rename-module.sh: failed; git restore . undoes its changes" >&2' ERR

# The path of a package continues with a top-level folder. So do the names of the .proto files in cluster/v1.
folders=$(git ls-files '*/*.go' | cut -d / -f 1 | sort -u | paste -sd '|')
mapfile -t files < <(git grep -lIF "$OLD/" -- ':!*.pb.go' ':!*/testdata/*' ':!CHANGELOG.md')
replace '(?<![\w/.-])' "/(?!cluster/v1)(?:$folders)\\b" "${files[@]}"
replace '^module |module-path: ' '\s' go.mod .golangci.yml
replace '"' '/?"' internal/repotest/architecture_test.go
mapfile -t files < <(git grep -lP "^(import |\t)\"\Q$OLD\E\"$" -- '*.go' '*.md')
((${#files[@]} == 0)) || replace '^import "|^\t"' '"$' "${files[@]}"
replace '\^init ' / cmd/godwit/systemtest/start_test.go
replace '-require |-replace |\^' '[@=]|/\(' .ci/*.sh
perl -0pi -e 's/The module path has no host.*?needs the line too\./Add the module with \x60go get $ENV{NEW}\x60./s' docs/porting.md

# The descriptors in generated code have the path with its length, so an edit would damage them.
protos/generate.sh
go list -deps -test ./... >/dev/null
echo "The module is $NEW. Run .ci/run, and commit the changes."
