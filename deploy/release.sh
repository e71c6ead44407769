#!/usr/bin/env bash
# Makes the files of a release from the commit HEAD: an archive for each target, a Debian package for each
# Linux target, the Helm chart, the Python wheel and SHA256SUMS. The same commit and tools give the same bytes.
#
#   deploy/release.sh [FOLDER [OS/ARCH...]]    default: dist, and Linux and macOS on amd64 and arm64
#
# It needs Go, git, GNU tar, dpkg-deb, and python3 with pip and setuptools 77 or newer.
set -Eeuo pipefail
dist=$(realpath -m -- "${1:-dist}")
targets=("${@:2}")
((${#targets[@]} > 0)) || targets=({linux,darwin}/{amd64,arm64})
cd "$(dirname "${BASH_SOURCE[0]}")/.."

fail() {
	echo "release.sh: $1" >&2
	exit 2
}

# pack prints a folder of $work as a compressed archive. The archive has no entries for folders, so that
# unpacking it into /usr/local keeps the owners, modes and links of the folders there.
pack() (
	cd "$work"
	find "$1" -type f -print0 | sort -z |
		tar --create --format ustar --owner 0 --group 0 --numeric-owner --mtime "@$SOURCE_DATE_EPOCH" --null --files-from - |
		gzip -n
)

program() {
	local os=${1%/*} arch=${1#*/}
	local name=godwit_${version}_${os}_$arch
	deploy/stage.sh "$work/$name" "$1" "$version" "$commit"
	pack "$name" >"$out/$name.tar.gz"
	if [[ $os == linux ]]; then
		GODWIT_STAGE=$work/$name VERSION=$version GOARCH=$arch deploy/deb.sh "$out" >/dev/null
	fi
}

# chart does not use helm package, which records the current time in some versions.
chart() {
	cp -r deploy/helm/godwit "$work"
	rm -r "$work/godwit/ci"
	pack godwit >"$out/godwit-$version.tgz"
}

wheel() {
	cp LICENSE clients/python
	python3 -m pip wheel --quiet --no-index --no-cache-dir --no-build-isolation --check-build-dependencies --wheel-dir "$out" clients/python
}

[[ ${1:-} != -* && ! ${1:-} =~ ^(linux|darwin)/ ]] || fail 'usage: deploy/release.sh [FOLDER [OS/ARCH...]]'
[[ ! -e $dist || -z $(ls -A "$dist") ]] || fail "$dist is not empty"
for target in "${targets[@]}"; do
	[[ $target =~ ^(linux|darwin)/[a-z0-9]+$ ]] || fail "$target is not a target such as linux/amd64 or darwin/arm64"
done
git diff --quiet HEAD || echo 'release.sh: warning: uncommitted changes are not part of the release' >&2
tag=v$(git show HEAD:cmd/godwit/VERSION)
[[ -n $(git tag --points-at HEAD --list "$tag") ]] || echo "release.sh: warning: HEAD is not the tag $tag, but the files get that version" >&2

commit=$(git rev-parse HEAD)
SOURCE_DATE_EPOCH=$(git log -1 --no-show-signature --format=%ct)
# Settings of this machine must not reach the result.
export SOURCE_DATE_EPOCH LC_ALL=C TZ=UTC GOFLAGS=-buildvcs=false GOWORK=off GOAMD64=v1 GOARM64=v8.0
unset GOEXPERIMENT GOFIPS140 GZIP TAR_OPTIONS
umask 022

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
out=$work/out
mkdir "$work/source" "$out"
git -c tar.umask=022 -c core.autocrlf=false archive "$commit" | tar --extract --directory "$work/source"
cd "$work/source"
version=$(deploy/version.sh)

wheel
chart
for target in "${targets[@]}"; do
	program "$target"
done
cd "$out"
sha256sum godwit* | tee SHA256SUMS
mkdir -p "$dist"
mv ./* "$dist"
