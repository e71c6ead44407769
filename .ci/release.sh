# shellcheck shell=bash
# The steps of .ci/run that build and try what users install: packages, images, charts and the release.

# The benchmarks compare with this commit.
readonly last_release=5c806e7a1

# packages builds the Debian package, checks its content, and verifies its systemd units.
packages() {
	local package listing
	package=$(deploy/deb.sh "$work")
	dpkg-deb --info "$package" | grep -E '^ (Package|Version|Architecture):'
	listing=$(dpkg-deb --contents "$package")
	grep -E '^-rwxr-xr-x root/root .* \./usr/bin/godwit$' <<<"$listing"
	grep -E '^drwx------ root/root .* \./etc/godwit/keys/$' <<<"$listing"
	grep -F ./lib/systemd/system/godwit.service <<<"$listing"
	dpkg-deb --extract "$package" "$work/unit"
	cmp deploy/systemd/godwit-background.service "$work/unit/usr/lib/systemd/user/default.target.wants/godwit-background.service"
	smoke_test "$work/unit/usr/bin/godwit"
	if has systemd-analyze; then
		sed "s#/usr/bin/godwit #$work/unit/usr/bin/godwit #" deploy/systemd/godwit.service >"$work/unit/godwit.service"
		systemd-analyze verify "$work/unit/godwit.service"
		mkdir "$work/unit/runtime"
		sed "s#:/usr/bin:#:$work/unit/usr/bin:#" deploy/systemd/godwit-background.service >"$work/unit/godwit-background.service"
		XDG_RUNTIME_DIR=$work/unit/runtime systemd-analyze --user --man=no verify "$work/unit/godwit-background.service"
		systemd-analyze security --offline=yes --threshold=20 "$work/unit/godwit.service" | tail -n 1
	else
		skipped 'the check of the systemd unit, because systemd-analyze is not installed'
	fi
}

# external_module installs godwit as the README says, and builds a program of another module that uses package client.
# A git URL that is redirected to this repository provides both. It also compiles a client generated from the OpenAPI file.
external_module() {
	local generator
	[[ -z $(git status --porcelain) ]] || skipped 'uncommitted changes, because this step builds the last commit'
	git init --quiet --bare --initial-branch main "$work/godwit.git"
	git -C "$work/godwit.git" config receive.shallowUpdate true
	git push --quiet "$work/godwit.git" HEAD:refs/heads/main
	(
		export GIT_CONFIG_COUNT=2 GIT_CONFIG_KEY_1="url.file://$work/.insteadOf" GIT_CONFIG_VALUE_1=https://git.example.org/
		# GOFLAGS may contain -buildvcs=false, and smoke_test needs the commit.
		export GOPRIVATE=git.example.org GOFLAGS="$GOFLAGS -buildvcs=true" GOBIN=$work/bin
		cd "$work"
		git clone --quiet https://git.example.org/godwit.git
		(cd godwit && go install ./cmd/godwit && mkdir ../program && cp client/example/main.go ../program)
		cd program
		go mod init example.org/program
		go mod edit -require godwit@v0.0.0 -replace godwit=git.example.org/godwit.git@main
		go mod tidy
		go build -o "$work/bin/program" .
	)
	generator=github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@$oapi_codegen_version
	mkdir "$work/generated"
	go run "$generator" -package generated node/api/openapi/openapi.yaml >"$work/generated/client.go"
	(
		cd "$work/generated"
		go mod init example.org/generated
		go mod tidy
		go vet .
	)
	rm -rf "$work/godwit" "$work/program" "$work/generated"
	smoke_test "$work/bin/godwit"
}

# wheel builds the Python client, installs it without a network, and tests the installed copy.
wheel() {
	if [[ ! -x $python_tools/python3 ]]; then
		skipped 'the wheel, which needs the step install and micromamba'
		return
	fi
	local -x PIP_NO_INDEX=1 PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_ROOT_USER_ACTION=ignore
	cp -r clients/python "$work/python" # the build writes into the source folder
	"$python_tools/python3" -m pip wheel --quiet --no-build-isolation --wheel-dir "$work/python" "$work/python"
	"$python_tools/python3" -m pip install --quiet --target "$work/site-packages" "$work"/python/godwit-*.whl
	test -e "$work/site-packages/godwit/py.typed"
	test_python_client "$work/site-packages" Direct BehindNginx WithTLS
}

# typescript checks the OpenAPI document, and builds, lints and runs the TypeScript example in a copy of its folder.
typescript() {
	install_from_conda "${nodejs_packages[@]}"
	[[ -x $nodejs_tools/npm ]] || return 0
	local -x PATH=$nodejs_tools:$PATH GODWIT=$work/typescript/godwit
	local -x REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true
	mkdir "$work/typescript"
	git ls-files -z --cached --others --exclude-standard examples/typescript protos node/api/openapi/openapi.yaml deploy/local.sh |
		xargs -0 cp --parents -t "$work/typescript"
	go build -o "$GODWIT" ./cmd/godwit
	cd "$work/typescript/examples/typescript"
	if grep -m 1 '"resolved":' package-lock.json; then
		echo 'package-lock.json must not name a registry'
		return 1
	fi
	npm ci --no-audit --no-fund --no-update-notifier
	node_modules/.bin/redocly lint --extends recommended --format summary ../../node/api/openapi/openapi.yaml
	npm run generate
	npm run lint
	npm test
	rm -rf "$work/typescript"
}

# charts decodes every object of the Helm chart.
charts() { (cd deploy/helm/check && go_test_verbose -timeout 1h ./...); }

# cluster installs the Helm chart on a Kubernetes API server, and runs a node as its pod describes it.
cluster() {
	install_from_conda "${kubernetes_packages[@]}"
	PATH=$kubernetes_tools:$PATH long_tier go_test_verbose -tags integration -count 1 -run '^TestCluster_Long$' ./deploy/helm
}

# image builds the root file system of the image, and runs its program there as its user. It needs no Docker engine.
image() {
	if ((EUID != 0)); then
		skipped 'the root file system of the image, because chroot needs root'
		return
	fi
	(umask 077 && deploy/image.sh context "$work/context")
	GODWIT_IMAGE_CONTEXT=$work/context go_test_verbose -tags integration -count 1 -run '^TestRootFileSystem$' ./deploy
}

# deploy runs three nodes in containers, with their state and files in a folder and in S3, and kills one during a transfer.
# It builds the images first, so that no test waits for the compiler.
deploy() {
	if ! timeout 30 docker version >"$work/docker.log" 2>&1; then
		skipped "deploy, because no Docker engine responds ($(tail -n 1 "$work/docker.log"))"
		return
	fi
	deploy/image.sh
	deploy/image.sh s3
	smoke_test 'docker run --rm --network host godwit:local'
	GODWIT_TEST_DOCKER=1 go test -tags integration -count 1 ./deploy
}

# bench runs every benchmark with tiny files, and then compares those for small files with the last release.
# It fails if godwit fails or leaves a wrong result, never because of speed.
bench() {
	install_object_stores
	install_fake_gcs
	run_bench -scale 0.002 -rounds 1
	run_bench -scenario week -transfers 3000
	if git cat-file -e "$last_release^{commit}" 2>/dev/null; then
		run_bench -against "$last_release" -scale 0.05 \
			-row one-small,small,local-tree,sync,sftp-tree,sftp-unchanged,webdav-tree,index-ls
	else
		skipped "the comparison with the last release, because this clone lacks the commit $last_release"
	fi
}

# run_bench prints its progress only after a failure. Its files are not in $work, which Apache's user cannot enter.
run_bench() {
	PATH=$azurite_dir/bin:$nodejs_tools:$PATH:$s3_tools go run ./bench "$@" 2>"$work/bench.log" || {
		tail -n 50 "$work/bench.log"
		return 1
	}
}

# release builds the release twice, compares the bytes, and installs and uses its files outside the checkout.
# It builds for this machine, and in the search for all targets. RELEASE_TARGETS may name others besides this machine's.
release() {
	local -x PATH=$python_tools:$PATH
	local dist=$work/dist version targets
	if [[ ! -x $python_tools/python3 ]]; then
		skipped 'the release, whose wheel needs the step install and micromamba'
		return
	fi
	version=$(deploy/version.sh)
	read -ra targets <<<"${RELEASE_TARGETS:-$(sample "linux/$(go env GOARCH)" '')}"
	deploy/release.sh "$dist" "${targets[@]}"
	(umask 077 && TZ=EAST-14 LC_ALL=C.UTF-8 TMPDIR=$work deploy/release.sh "$dist-again" "${targets[@]}" >/dev/null)
	diff -r "$dist" "$dist-again"
	(cd "$dist" && sha256sum --check --strict SHA256SUMS)

	mkdir "$work/local"
	tar -xzf "$dist/godwit_${version}_linux_$(go env GOARCH).tar.gz" -C "$work/local" --strip-components 1
	mandoc -T lint -W warning "$work"/local/share/man/man1/*
	check_installed "$work/local" site-functions
	upgrade_package "$dist/godwit_${version}_$(dpkg --print-architecture).deb"
	python3 -m pip install --quiet --no-index --root-user-action ignore --target "$work/wheel" "$dist/godwit-$version-py3-none-any.whl"
	(cd "$work/wheel" && python3 -c 'from godwit import Client')
	helm template "$dist/godwit-$version.tgz" --kube-version "$kubernetes_version" \
		--values deploy/helm/godwit/ci/minimal-values.yaml | grep -E "image: .*godwit:$version"
}

# upgrade_package installs a package into an empty root, over one with a lower version number, and purges it.
upgrade_package() {
	local root=$work/debian
	local dpkg=(dpkg --root "$root" --log /dev/null --force-not-root --force-script-chrootless --refuse-downgrade --path-include '/*')
	mkdir -p "$root/var/lib/dpkg"
	"${dpkg[@]}" --install "$(VERSION=0.0.1 GODWIT_STAGE=$work/local deploy/deb.sh "$work")"
	echo '# edited' >>"$root/etc/godwit/godwit.yaml"
	cp "$root/etc/godwit/token" "$work/token"
	"${dpkg[@]}" --install "$1"
	cmp "$root/etc/godwit/token" "$work/token"
	"${dpkg[@]}" --status godwit | grep -Fx "Version: $(deploy/version.sh)"
	grep -Fx '# edited' "$root/etc/godwit/godwit.yaml"
	check_installed "$root/usr" vendor-completions
	"${dpkg[@]}" --purge godwit
	test ! -e "$root/usr"
	test ! -e "$root/etc/godwit/token"
}

# check_installed checks the files below a prefix, and runs a download, a sync and the demo. The second argument is the
# name of the folder for zsh's completions.
check_installed() {
	local home
	home=$(mktemp -d -p "$work")
	local godwit=(env --chdir "$home" HOME="$home" XDG_DATA_HOME= PATH="$1/bin" godwit)
	"${godwit[@]}" --version | grep -F "godwit $(deploy/version.sh),"
	gzip -dcf "$1"/share/man/man1/godwit-sync.1* | grep -F '.TH GODWIT-SYNC 1'
	ls "$1"/share/{bash-completion/completions/godwit,"zsh/$2/_godwit",fish/vendor_completions.d/godwit.fish}
	ls "$1"/share/doc/godwit/{README.md,docs/examples/unpack.sh,docs/dev/quirks.md}
	check_links "$1/share/doc/godwit"
	smoke_test "$1/bin/godwit"
	"${godwit[@]}" sync "$1/share/" copy/
	diff -r "$1/share" "$home/copy"
	"${godwit[@]}" demo
}

# check_links fails if a page below a folder has a relative link to a missing file.
check_links() {
	local page link
	grep -roP --include '*.md' '\]\(\K[^)#:\s]+(?=[)#])' "$1" | while IFS=: read -r page link; do
		ls -d "${page%/*}/$link" >/dev/null
	done
}

# smoke_test checks that an installed program reports its version and downloads a file.
smoke_test() {
	$1 version -o json | grep -F -e "$(git rev-parse --short=7 HEAD)" -e "\"$(deploy/version.sh --debian)\""
	GODWIT_INSTALLED=$1 go test -tags integration -count 1 -run TestInstalled ./deploy
}
