#!/usr/bin/env bash
# Reads and changes the version of the project, which is in cmd/godwit/VERSION.
#
#   deploy/version.sh            prints it
#   deploy/version.sh --debian   prints the version of this commit, which dpkg sorts before or after the release
#   deploy/version.sh 1.2.3      sets it, also in the files that Helm and pip read, and in the changelog
set -Eeuo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
version=$(<cmd/godwit/VERSION)

debian_version() {
	local commit
	commit=git$(TZ=UTC git log -1 --no-show-signature --abbrev=8 --format=%cd.%h --date=format-local:%Y%m%d%H%M%S)
	git diff --quiet HEAD || commit+=.dirty
	case $(git describe --tags --dirty --match "v$version" 2>/dev/null) in
	'') echo "$version~$commit" ;;
	"v$version") echo "$version" ;;
	*) echo "$version+$commit" ;;
	esac
}

set_version() {
	echo "$1" >cmd/godwit/VERSION
	perl -pi -e "s/^(version|appVersion): \\K.*/$1/" deploy/helm/godwit/Chart.yaml
	perl -pi -e "s/^version = \\K.*/\"$1\"/" clients/python/pyproject.toml
	perl -pi -e "s/^## \\KUnreleased/$1/" CHANGELOG.md
}

if (($# == 0)); then
	echo "$version"
elif [[ $1 == --debian ]]; then
	debian_version
elif [[ $1 =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]]; then
	set_version "$1"
else
	echo 'usage: deploy/version.sh [--debian | MAJOR.MINOR.PATCH]' >&2
	exit 2
fi
