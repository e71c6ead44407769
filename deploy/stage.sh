#!/usr/bin/env bash
# Builds what archives and the Debian package install below a prefix such as /usr/local: the program,
# man pages, shell completions, the manual and the licenses.
#
#   deploy/stage.sh FOLDER OS/ARCH VERSION [COMMIT]
set -Eeuo pipefail
readonly target=$2 version=$3 commit=${4:-}
prefix=$(realpath -m "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export CGO_ENABLED=0 LC_ALL=C
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# go_for runs Go for a target.
go_for() { GOOS=${1%/*} GOARCH=${1#*/} go "${@:2}"; }

build() { go_for "$1" build -trimpath -ldflags "-s -w -X main.version=$version -X main.revision=$commit" -o "$2" ./cmd/godwit; }

# licenses prints the licenses and notices of Go and of the modules in the program.
licenses() {
	local name folder
	{
		echo "Go $(go env GOROOT)"
		go_for "$target" list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/godwit
	} | sort -u | while read -r name folder; do
		printf '\n======== %s\n\n' "$name"
		shopt -s nullglob nocaseglob
		cat /dev/null "$folder"/{licen[cs]e,unlicense,copying,notice}*
	done
}

build "$target" "$prefix/bin/godwit"
# The program prints its own pages and scripts, so a build for this machine is needed too.
host=$(go env GOHOSTOS)/$(go env GOHOSTARCH)
program=$prefix/bin/godwit
if [[ $target != "$host" ]]; then
	program=$work/godwit
	build "$host" "$program"
fi

share=$prefix/share
mkdir -p "$share"/{bash-completion/completions,zsh/site-functions,fish/vendor_completions.d,doc/godwit}
"$program" --help-man "$share/man/man1"
"$program" completion-script bash >"$share/bash-completion/completions/godwit"
"$program" completion-script zsh >"$share/zsh/site-functions/_godwit"
"$program" completion-script fish >"$share/fish/vendor_completions.d/godwit.fish"
install -m 644 docs/*.md CHANGELOG.md LICENSE "$share/doc/godwit"
cp -r docs/{adr,dev,examples,images} "$share/doc/godwit"
chmod -R a+rX "$share/doc/godwit"
licenses >"$share/doc/godwit/THIRD-PARTY-LICENSES"
