# shellcheck shell=bash
# Sets up the environment of .ci/run, and installs the programs that its steps need.

readonly versitygw_version=v1.8.0
readonly fake_gcs_version=v1.56.1
readonly oapi_codegen_version=v2.9.0
readonly golangci_version=v2.16.0 # conda-forge's is built with an older Go, and refuses this module
readonly helm_version=3.19.0
readonly kubernetes_version=1.34.3
readonly azurite_version=3.38.0
readonly axe_version=4.14.2

# Each list is installed from conda-forge into its own folder.
readonly go_packages=("kubernetes-helm=$helm_version" actionlint=1.7.12)
readonly python_packages=(python=3.11 ruff=0.16.9 mypy=2.3.0 setuptools=84.0.0 pip)
readonly s3_packages=(minio-server=2025.01.20.14.49.07 seaweedfs=4.18 s5cmd=2.3.0)
readonly proxy_packages=(oauth2-proxy=7.15.1)
readonly nodejs_packages=(nodejs=26) # Debian's is too old for Azurite and the TypeScript example
readonly kubernetes_packages=("kubernetes-server=$kubernetes_version" "kubernetes-client=$kubernetes_version" etcd=3.4.16)
readonly airflow_packages=(python=3.12 apache-airflow=3.1.8 sqlalchemy=2.0) # Airflow fails with SQLAlchemy 2.1

readonly cache=${XDG_CACHE_HOME:-$HOME/.cache}/godwit

# conda_dir prints the folder for a list of packages. Its name changes with their versions.
conda_dir() {
	local IFS=-
	echo "$cache/${*//=/-}"
}

gobin=$(go env GOBIN)
gobin=${gobin:-$(go env GOPATH)/bin}
go_tools=$(conda_dir "${go_packages[@]}")/bin
python_tools=$(conda_dir "${python_packages[@]}")/bin
s3_tools=$(conda_dir "${s3_packages[@]}")/bin
proxy_tools=$(conda_dir "${proxy_packages[@]}")/bin
nodejs_tools=$(conda_dir "${nodejs_packages[@]}")/bin
kubernetes_tools=$(conda_dir "${kubernetes_packages[@]}")/bin
airflow_tools=$(conda_dir "${airflow_packages[@]}")/bin
readonly azurite_dir=$cache/azurite-$azurite_version
readonly axe_dir=$cache/axe-core-$axe_version
readonly kernel_dir=$cache/kernel

export PATH=$go_tools:$gobin:$PATH:/usr/sbin
export GODWIT_TEST_AXE=$axe_dir/lib/node_modules/axe-core/axe.min.js
# Cached findings contain absolute paths. Those of another checkout would not match the exclusions in .golangci.yml.
GOLANGCI_LINT_CACHE=$cache/lint/$(cksum <<<"$PWD" | cut -d ' ' -f 1)
export GOLANGCI_LINT_CACHE
export CI=true DEBIAN_FRONTEND=noninteractive
# Without cgo and with -trimpath, tests, linters, release builds and other checkouts all share the build cache.
export CGO_ENABLED=0
# Omitting debug information saves a tenth of the compile time.
GOFLAGS="$(go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false"
export GOFLAGS
# Keep cloud clients on loopback, even in a test that forgets to configure them.
export AWS_ACCESS_KEY_ID=ci AWS_SECRET_ACCESS_KEY=ci-secret
set -a
# shellcheck source=/dev/null
. internal/cloudtest/loopback.env
set +a
# The repository may belong to another user.
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=safe.directory GIT_CONFIG_VALUE_0=$PWD

has() { type -P "$1" >/dev/null; }

# install installs all programs that the gate needs.
install() {
	install_linters
	install_servers
	install_versitygw
}

# install_linters installs the programs for the steps in lint.sh.
install_linters() {
	install_from_debian git:git diff:diffutils shellcheck:shellcheck protoc:protobuf-compiler \
		/usr/include/google/protobuf/timestamp.proto:libprotobuf-dev
	install_from_conda "${go_packages[@]}"
	install_from_source github.com/golangci/golangci-lint/v2/cmd/golangci-lint "$golangci_version"
	install_from_conda "${python_packages[@]}"
	go version
	protoc --version
	git log -1 --format='commit %h of %cs' || true
}

# install_servers installs the servers and other programs that the tests start.
install_servers() {
	local needs=(
		gcc:gcc /usr/include/stdlib.h:libc6-dev # for the race detector
		jq:jq python3:python3 curl:curl wget2:wget2 aria2c:aria2 rclone:rclone rsync:rsync lftp:lftp sftp:openssh-client
		nginx:nginx-light apache2:apache2-bin lighttpd:lighttpd /usr/lib/lighttpd/mod_webdav.so:lighttpd-mod-webdav
		sshd:openssh-server dropbear:dropbear-bin /usr/lib/python3/dist-packages/asyncssh:python3-asyncssh
		proftpd:proftpd-core /usr/lib/proftpd/mod_tls.so:proftpd-mod-crypto '/usr/lib/*/libnss_wrapper.so:libnss-wrapper'
		'/usr/lib/*/libsodium.so.23:libsodium23' # for Pure-FTPd
		'/usr/lib/postgresql/*/bin/initdb:postgresql' pgbouncer:pgbouncer promtool:prometheus chromium:chromium docker:docker.io
		openssl:openssl pk12util:libnss3-tools # for a client certificate in the browser
		ip:iproute2 nft:nftables strace:strace ffprobe:ffmpeg busybox:busybox-static script:bsdutils
		gpg:gpg gpg-agent:gpg-agent mandoc:mandoc zsh:zsh
		busctl:systemd dbus-daemon:dbus-daemon /usr/lib/python3/dist-packages/dbusmock:python3-dbusmock
		fusermount3:fuse3 bindfs:bindfs ntfs-3g:ntfs-3g mount.exfat-fuse:exfat-fuse mkfs.exfat:exfatprogs
	)
	docker compose version >/dev/null 2>&1 || needs+=(docker-compose:docker-compose)
	install_from_debian "${needs[@]}"
	has vsftpd || extract_from_debian vsftpd usr/sbin/vsftpd
	has pure-ftpd || extract_from_debian pure-ftpd usr/sbin/pure-ftpd
	has pure-pw || extract_from_debian pure-ftpd usr/bin/pure-pw
	install_from_conda "${go_packages[@]}"
	[[ -x $go_tools/helm ]] || install_from_source helm.sh/helm/v3/cmd/helm "v$helm_version"
	[[ -f $GODWIT_TEST_AXE ]] || install_from_npm "$axe_dir" "axe-core@$axe_version"
}

# install_versitygw builds the S3 server of the integration tests, which neither Debian nor conda-forge has.
install_versitygw() { install_from_source github.com/versity/versitygw/cmd/versitygw "$versitygw_version"; }

# install_object_stores installs MinIO, SeaweedFS, s5cmd and the emulator of Azure Blob Storage, which only .ci/run all needs.
install_object_stores() {
	install_from_conda "${s3_packages[@]}"
	[[ -x $azurite_dir/bin/azurite-blob ]] || install_from_npm "$azurite_dir" "azurite@$azurite_version"
}

# install_sign_in_proxy installs oauth2-proxy, which only .ci/run all needs.
install_sign_in_proxy() { install_from_conda "${proxy_packages[@]}"; }

# install_fake_gcs builds the emulator of Google Cloud Storage, which only .ci/run all needs.
install_fake_gcs() { install_from_source github.com/fsouza/fake-gcs-server "$fake_gcs_version"; }

# install_power_cuts installs QEMU, and unpacks Debian's kernel for the guest without installing it.
install_power_cuts() (
	install_from_debian qemu-system-x86_64:qemu-system-x86 busybox:busybox-static mkfs.ext4:e2fsprogs mkfs.vfat:dosfstools xz:xz-utils
	[[ ! -d $kernel_dir ]] || return 0
	cd "$work"
	apt-get download -q "$(apt-cache depends linux-image-amd64 | sed -n 's/.*Depends: \(linux-image-.*\)/\1/p')"
	dpkg-deb --extract linux-image-*.deb kernel
	mkdir -p "$cache"
	mv kernel "$kernel_dir"
)

# install_from_debian installs the packages that are missing. Each argument is PROGRAM:PACKAGE or FILE:PACKAGE.
install_from_debian() {
	local need missing=() sudo=()
	for need in "$@"; do
		case $need in
		/*) compgen -G "${need%:*}" >/dev/null ;;
		*) has "${need%:*}" ;;
		esac || missing+=("${need#*:}")
	done
	((${#missing[@]} > 0)) || return 0
	((EUID == 0)) || sudo=(sudo)
	"${sudo[@]}" apt-get update -q
	# RUNLEVEL=1 keeps the packages from starting their services.
	"${sudo[@]}" env RUNLEVEL=1 apt-get install -q -y --no-install-recommends "${missing[@]}"
}

# extract_from_debian copies one program out of a package. Debian's FTP servers conflict with each other.
extract_from_debian() (
	cd "$work"
	apt-get download -q "$1"
	dpkg-deb --extract "$1"_*.deb "$1"
	mkdir -p "$gobin"
	cp "$1/$2" "$gobin"
)

# install_from_conda installs packages into their conda_dir. If that fails, the checks that need them are skipped.
install_from_conda() {
	local dir
	dir=$(conda_dir "$@")
	if [[ -e $dir/.installed ]]; then
		return
	elif has micromamba && micromamba create --yes --quiet --prefix "$dir" --override-channels --channel conda-forge "$@"; then
		touch "$dir/.installed"
	else
		skipped "cannot install $* with micromamba"
	fi
}

# install_from_npm installs a package into a folder.
install_from_npm() {
	install_from_conda "${nodejs_packages[@]}"
	[[ -x $nodejs_tools/npm ]] || return 0
	PATH=$nodejs_tools:$PATH npm install --global --prefix "$1" --ignore-scripts --no-audit --no-fund --no-update-notifier "$2"
}

# install_from_source builds a version of a Go program, unless that version is installed.
install_from_source() {
	local path
	if path=$(type -P "${1##*/}") && go version -m "$path" | grep -E "^\smod\s\S+\s$2\s" >/dev/null; then
		return
	fi
	GOGC=400 go install -ldflags=-w "$1@$2"
}
