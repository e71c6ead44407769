//go:build integration

package helm_test

import (
	"crypto/tls"
	"debug/elf"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
)

const (
	// namespace is that of the README.
	namespace = "transfers"
	nodeName  = "godwit-0.godwit-nodes." + namespace + ".svc.cluster.local"
	// hosts is the name service of the pods.
	hosts = "127.0.0.1 " + apiServerName + " " + nodeName + " godwit godwit-nodes." + namespace + ".svc.cluster.local\n" +
		"127.0.0.2 s3.example\n" +
		"127.0.0.3 public.example\n" +
		"127.0.0.4 example.com\n"
	upgrade = "helm upgrade godwit deploy/helm/godwit --reset-then-reuse-values "
	// isolatedVariable is set in the process that has a private network.
	isolatedVariable = "GODWIT_TEST_ISOLATED"
)

// TestCluster_Long follows the README on a Kubernetes API server, and runs the pods that result.
func TestCluster_Long(t *testing.T) {
	if os.Getenv(isolatedVariable) == "" {
		rerunIsolated(t)
		return
	}
	syscall.Umask(0o022)
	r := install(startCluster(t))
	r.checkValidation()

	// Without its CA, the state store cannot be used.
	r.startNode().awaitOutput("certificate is signed by an unknown CA")

	r.write("known_hosts", r.known.KnownHost()+"\n")
	r.write("scan.sh", `echo "first scan"`)
	r.write("commands.yaml", r.example("Known hosts, private CAs and commands", 1))
	r.sh("cp private/ca.pem ca.crt\n" + r.example("Known hosts, private CAs and commands", 0))
	r.sh(upgrade + "--set serviceAccountTokens.enabled=true,config.egress-allow=127.0.0.0/8,files.existingClaim=files")
	r.startNode().awaitOutput("node is ready")
	r.checkHelmTest()
	r.checkMounts()
	r.checkServiceAccountTokens()
	r.checkLargeFolder()
	r.checkExamples()
	r.checkRestore()
	r.checkChangeOfKey()
}

// rerunIsolated runs the test in a process with its own mounts, host name and network, which has only
// loopback. Servers can then have their usual ports, and nothing leaves the machine.
func rerunIsolated(t *testing.T) {
	speedtest.Long(t)
	for _, program := range []string{"kube-apiserver", "etcd", "kubectl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not on the PATH", program)
		}
	}
	for _, program := range []string{"helm", "ip", "busybox", "jq"} {
		speedtest.Program(t, program)
	}
	if !isStatic(find("busybox")) {
		t.Skip("busybox needs libraries: apt-get install busybox-static")
	}
	bin := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-w", "-o", bin, "godwit/cmd/godwit")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building godwit: %v\n%s", err, out)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), isolatedVariable+"=1", "PATH="+bin+":"+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWUTS, Pdeathsig: syscall.SIGKILL}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, os.ErrPermission) {
		t.Skipf("only root makes namespaces: %v", err)
	}
	if err != nil {
		t.Fatalf("the test in its own namespaces: %v\n%s", err, out)
	}
}

func find(program string) string {
	path, _ := exec.LookPath(program)
	return path
}

func isStatic(program string) bool {
	file, err := elf.Open(program)
	if err != nil {
		return false
	}
	defer file.Close()
	return file.Section(".interp") == nil
}

// release is the installed chart, with the servers that its nodes use.
type release struct {
	*cluster
	images map[string]image
	// store has a certificate from a private CA.
	store *s3test.Fake
	// known is in the file of known hosts from the start, and unknown is not.
	known, unknown *sftptest.Server
	// pod and node are the first pod of the StatefulSet and its process.
	pod  *pod
	node *process
}

// install starts the servers, and installs the chart as the README says.
func install(c *cluster) *release {
	files := c.TempDir()
	c.must(os.WriteFile(filepath.Join(files, "file"), []byte("content"), 0o600))
	r := &release{cluster: c, store: s3test.NewServer(c), known: sftptest.New(c, files, nil), unknown: sftptest.New(c, files, nil)}
	r.serveTLS("private", "s3.example", "127.0.0.2:443", r.store)
	r.serveTLS("public", "public.example", "127.0.0.3:443", http.FileServer(http.Dir(files)))
	c.write("hosts", hosts)
	c.sh("chmod 644 hosts public/ca.pem")
	r.images = map[string]image{
		"registry.example/godwit": {
			entrypoint: []string{"/usr/local/bin/godwit"},
			// Results go to the server of the state store, as no other server is set.
			env: []string{"GODWIT_DATA_DIR=/data", "HOME=/data", "AWS_ENDPOINT_URL="},
			files: map[string]string{
				"/usr/local/bin/godwit":              find("godwit"),
				"/etc/ssl/certs/ca-certificates.crt": filepath.Join(c.home, "public", "ca.pem"),
				"/etc/hosts":                         filepath.Join(c.home, "hosts"),
			},
		},
		"busybox": {files: map[string]string{"/bin/busybox": find("busybox"), "/bin/cp": find("busybox")}},
	}

	deploy, err := filepath.Abs("..")
	c.must(err)
	c.must(os.Symlink(deploy, filepath.Join(c.home, "deploy")))
	c.must(os.Symlink(filepath.Join(deploy, "../docs/examples"), filepath.Join(c.home, "examples")))
	r.images["registry.example.com/godwit"] = r.images["registry.example/godwit"]
	// The pod of helm test needs a kubelet, so checkHelmTest runs it.
	script, _, _ := strings.Cut(r.example("Install", 0), "helm test")
	c.sh(strings.ReplaceAll(script, "…", "example"))
	c.sh("kubectl label namespace $NS pod-security.kubernetes.io/{enforce,warn}=restricted")
	// In a whole cluster, controllers do this.
	c.sh("kubectl create configmap kube-root-ca.crt --from-file=ca.crt=kubernetes/ca.pem")
	c.sh("kubectl create serviceaccount default")
	return r
}

// serveTLS starts a server with a certificate from the CA in the folder authority, which it creates if necessary.
func (r *release) serveTLS(authority, name, address string, handler http.Handler) {
	r.sh("test -d " + authority + " || godwit certs init " + authority + "; godwit certs node " + authority + " " + name + "=" + name)
	folder := filepath.Join(r.home, authority, name)
	certificate, err := tls.LoadX509KeyPair(filepath.Join(folder, "node.pem"), filepath.Join(folder, "node.key"))
	r.must(err)
	listener, err := net.Listen("tcp", address)
	r.must(err)
	server := &http.Server{Handler: handler, ErrorLog: log.New(io.Discard, "", 0)}
	r.Cleanup(func() { server.Close() })
	go server.Serve(tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{certificate}}))
}

var codeBlock = regexp.MustCompile("(?s)```\\w*\n(.*?)```")

// example returns the nth block of code below a heading of the README.
func (r *release) example(heading string, n int) string {
	readme, err := os.ReadFile("godwit/README.md")
	r.must(err)
	_, section, _ := strings.Cut(string(readme), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := codeBlock.FindAllStringSubmatch(section, -1)
	if n >= len(blocks) {
		r.Fatalf("the section %q of the README has %d examples", heading, len(blocks))
	}
	return blocks[n][1]
}

// startNode replaces the first pod, as the controller of the StatefulSet does.
func (r *release) startNode() *process {
	if r.node != nil {
		r.node.stop(syscall.SIGTERM)
	}
	var template struct{ Spec json.RawMessage }
	r.decode("kubectl get statefulset godwit --output 'jsonpath={.spec.template}'", &template)
	r.pod = r.createPod(`{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "godwit-0"}, "spec": `+string(template.Spec)+"}", r.images)
	r.node = start(r.T, r.pod.main.command())
	return r.node
}

// expect runs godwit in the container of the node, and checks its exit code and its output.
func (r *release) expect(command string, exit int, want ...string) {
	r.Helper()
	cmd := r.pod.main.command(strings.Fields("/usr/local/bin/godwit " + command)...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != exit {
		r.Fatalf("godwit %s: %v, want exit code %d\n%s\n%s", command, err, exit, out, r.node.output())
	}
	for _, text := range want {
		if !strings.Contains(string(out), text) {
			r.Errorf("godwit %s does not print %s:\n%s", command, text, out)
		}
	}
}

// checkValidation submits what each set of values yields, except for the kinds that need an operator.
func (r *release) checkValidation() {
	const submit = `helm template trial deploy/helm/godwit --kube-version ` + kubeVersion + ` --skip-tests "$@" \
		--set serviceMonitor.enabled=false,prometheusRule.enabled=false,tls.certManager.enabled=false,tls.existingSecret=tls |
		kubectl create --dry-run=server --validate=strict --warnings-as-errors --filename -`
	for _, file := range valueFiles(r.T) {
		r.sh("set -- --values deploy/helm/" + file + "\n" + submit)
	}
	for values, want := range map[string]string{
		"extraVolumes[0].name=a,extraVolumes[0].emptydir.medium=Memory": "unknown field",
		"extraVolumes[0].name=a,extraVolumes[0].hostPath.path=/a":       `violate PodSecurity "restricted`,
	} {
		out, err := r.command("bash", "-c", submit, "submit", "--values", "deploy/helm/godwit/ci/minimal-values.yaml", "--set", values).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			r.Errorf("submitting the chart with %s: %v, want a failure with %q\n%s", values, err, want, out)
		}
	}
}

func (r *release) checkHelmTest() {
	out, err := r.createPod(r.sh("helm get hooks godwit"), r.images).main.command().CombinedOutput()
	if err != nil || !strings.Contains(string(out), "ALIVE") {
		r.Errorf("the pod of helm test: %v\n%s", err, out)
	}
}

// checkMounts uses the CAs, the known hosts and the command, and changes the last two under the running node.
func (r *release) checkMounts() {
	r.expect("get https://public.example/file s3://results/public", 0)
	r.expect(download(r.known, "known"), 0)
	r.expect(download(r.unknown, "unknown"), 1, "unknown host key")
	r.checkCommand("first")

	const podTemplate = "kubectl get statefulset godwit --output 'jsonpath={.spec.template}'"
	before := r.sh(podTemplate)
	r.write("known_hosts", r.unknown.KnownHost()+"\n")
	r.write("scan.sh", `echo "second scan"`)
	r.sh(upgrade + "--set-file knownHosts=known_hosts")
	r.sh("kubectl create configmap godwit-scripts --from-file=scan.sh --dry-run=client --output yaml | kubectl replace --filename -")
	if r.sh(podTemplate) != before {
		r.Error("a change of the known hosts restarts the pods")
	}
	r.pod.syncVolumes()
	r.expect(download(r.unknown, "added"), 0)
	r.checkCommand("second")

	for _, name := range []string{"public", "known", "added"} {
		if got := string(r.store.Objects()["results/"+name]); got != "content" {
			r.Errorf("the result %s is %q", name, got)
		}
	}
}

// download returns the command that copies the file of a server to a result.
func download(from *sftptest.Server, result string) string {
	return "get " + folderOf(from) + "file s3://results/" + result
}

func folderOf(server *sftptest.Server) string {
	return "sftp://" + sftptest.User + ":" + sftptest.Password + "@" + server.Addr + "/~/"
}

// checkCommand runs scan.sh, whose output must begin with name.
func (r *release) checkCommand(name string) {
	r.expect("completion create "+name+" --exec scan", 0)
	r.expect("get https://public.example/file s3://results/"+name+" --completion-group "+name, 0)
	r.expect("completion enable "+name, 0)
	r.expect("completion wait "+name+" --timeout "+waitTimeout.String(), 0)
	r.expect("task ls -o json", 0, name+" scan")
}

// checkChangeOfKey changes the secrets key under a sync that has a password.
func (r *release) checkChangeOfKey() {
	r.expect("sync create nightly "+folderOf(r.unknown)+" s3://results/nightly/", 0)
	replaceSecret, _, _ := strings.Cut(r.example("Keys", 0), "kubectl --namespace $NS rollout")
	_, rekey, _ := strings.Cut(r.example("Keys", 1), " -- godwit ")
	distribute := func(keys ...string) *process {
		r.write("certs/all/secrets.key", strings.Join(keys, ""))
		r.sh("cd certs/all\n" + replaceSecret)
		return r.startNode()
	}
	old := r.sh("cat certs/all/secrets.key")
	fresh := r.sh("head -c 32 /dev/urandom | base64")

	distribute(fresh).awaitOutput("--key-lost")
	distribute(fresh, old).awaitOutput("node is ready")
	r.expect(rekey, 0)
	distribute(fresh).awaitOutput("node is ready")
	r.expect("sync run nightly", 0)
	if got := string(r.store.Objects()["results/nightly/file"]); got != "content" {
		r.Errorf("the sync has stored %q", got)
	}
}

// checkServiceAccountTokens follows the section on OIDC in docs/security.md.
func (r *release) checkServiceAccountTokens() {
	r.sh(`for name in ml web; do
			kubectl create namespace $name
			kubectl create serviceaccount job --namespace $name
		done`)
	r.expect("namespace create ml", 0)
	r.expect("binding create -n ml --issuer k8s --subject system:serviceaccount:ml:* --role writer", 0)
	const asJob = " --api-token-file /var/run/secrets/godwit/token"
	project := func(flags string) {
		token := r.sh("kubectl create token job " + flags)
		r.pod.main.write("/var/run/secrets/godwit/token", token)
	}

	project("--namespace ml --audience godwit")
	r.expect("whoami"+asJob, 0, "k8s:system:serviceaccount:ml:job", "writer")
	r.expect("group create images"+asJob, 0)
	r.expect("token create lead --role admin"+asJob, 3, "auth.denied")

	for _, flags := range []string{
		"--namespace ml",
		"--namespace ml --audience other",
		"--namespace web --audience godwit",
	} {
		project(flags)
		r.expect("transfer ls -n ml"+asJob, 3)
	}
}
