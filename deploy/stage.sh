#!/usr/bin/env bash
# Builds what archives and the Debian package install below a prefix such as /usr/local: the program,
# man pages, shell completions, the login unit, the manual and the licenses.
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

# install_linked copies a path, and all that its pages link to, into a folder with the repository's layout.
# A linked folder is copied without its Go files.
install_linked() {
	local file link
	if [[ -d $1 ]]; then
		find "$1" -type f ! -name '*.go' | while read -r file; do
			install_linked "$file" "$2"
		done
	elif [[ ! -e $2/$1 ]]; then
		mkdir -p "$(dirname "$2/$1")"
		cp "$1" "$2/$1"
		[[ $1 == *.md ]] || return 0
		while read -r link; do
			install_linked "$(realpath --relative-to . "$(dirname "$1")/$link")" "$2"
		done < <(grep -oP '\]\(\K[^)#:\s]+(?=[)#])' "$1")
	fi
}

build "$target" "$prefix/bin/godwit"
# The program prints its own completion scripts, so a build for this machine is needed too.
host=$(go env GOHOSTOS)/$(go env GOHOSTARCH)
program=$prefix/bin/godwit
if [[ $target != "$host" ]]; then
	program=$work/godwit
	build "$host" "$program"
fi

share=$prefix/share
mkdir -p "$share"/{bash-completion/completions,zsh/site-functions,fish/vendor_completions.d,doc/godwit}
go_for "$host" run -trimpath ./cmd/godwit/internal/manpages "$share/man/man1" "$version"
"$program" completion-script bash >"$share/bash-completion/completions/godwit"
"$program" completion-script zsh >"$share/zsh/site-functions/_godwit"
"$program" completion-script fish >"$share/fish/vendor_completions.d/godwit.fish"
# Below ~/.local and /usr/local, systemd finds the unit here.
case $target in
linux/*) install -D -m 644 deploy/systemd/godwit-background.service "$share/systemd/user/godwit-background.service" ;;
darwin/*) install -D -m 644 deploy/launchd/godwit.background.plist "$share/launchd/godwit.background.plist" ;;
esac
install_linked README.md "$share/doc/godwit"
chmod -R u=rwX,go=rX "$share/doc/godwit"
licenses >"$share/doc/godwit/THIRD-PARTY-LICENSES"
