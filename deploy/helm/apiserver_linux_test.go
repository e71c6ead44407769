//go:build integration

package helm_test

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"godwit/internal/cloudtest"
)

// waitTimeout limits each wait for a server.
const waitTimeout = 90 * time.Second

// apiServerName is the name of the API server inside a cluster.
const apiServerName = "kubernetes.default.svc.cluster.local"

// cluster is a Kubernetes API server without controllers and kubelets.
type cluster struct {
	*testing.T
	// home is the folder in which commands run.
	home string
}

// startCluster starts etcd and the API server on their usual ports, so it needs a private network.
func startCluster(t *testing.T) *cluster {
	c := &cluster{T: t, home: t.TempDir()}
	token := rand.Text()
	c.sh("ip link set lo up")
	c.write("tokens.csv", token+",admin,admin,system:masters\n")
	c.sh("godwit certs init kubernetes; godwit certs node kubernetes api=127.0.0.1," + apiServerName)
	start(t, c.command("etcd", "--data-dir=etcd", "--logger=zap",
		"--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379",
		"--listen-peer-urls=http://127.0.0.1:2380"))
	server := start(t, c.command("kube-apiserver",
		"--etcd-servers=http://127.0.0.1:2379",
		"--bind-address=127.0.0.1",
		"--advertise-address=127.0.0.1",
		"--secure-port=443",
		"--endpoint-reconciler-type=none",
		"--service-cluster-ip-range=10.96.0.0/24",
		"--tls-cert-file=kubernetes/api/node.pem",
		"--tls-private-key-file=kubernetes/api/node.key",
		"--token-auth-file=tokens.csv",
		"--authorization-mode=RBAC",
		"--service-account-issuer=https://"+apiServerName,
		"--service-account-key-file=kubernetes/api/node.pem",
		"--service-account-signing-key-file=kubernetes/api/node.key"))
	c.sh(`kubectl config set-cluster test --server https://127.0.0.1 --certificate-authority kubernetes/ca.pem
		kubectl config set-credentials admin --token ` + token + `
		kubectl config set-context test --cluster test --user admin --namespace ` + namespace + `
		kubectl config use-context test`)
	server.await("the API server to be ready", func() bool {
		return c.command("kubectl", "get", "--raw", "/readyz").Run() == nil
	})
	return c
}

// command returns a command that knows only this cluster.
func (c *cluster) command(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.Context(), program, args...)
	cmd.Dir = c.home
	cmd.Env = cloudtest.Environ(nil, "PATH="+os.Getenv("PATH"), "HOME="+c.home, "NS="+namespace)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// sh runs a script and returns its output. A failure or a warning of the API server ends the test.
func (c *cluster) sh(script string) string {
	c.Helper()
	cmd := c.command("bash", "-euo", "pipefail", "-c", script)
	var trouble bytes.Buffer
	cmd.Stderr = &trouble
	out, err := cmd.Output()
	if err != nil || strings.Contains(strings.ToLower(trouble.String()), "warning") {
		c.Fatalf("the script\n%s\nended with %v, want no error and no warning\n%s%s", script, err, out, &trouble)
	}
	return string(out)
}

// decode runs a script that prints JSON.
func (c *cluster) decode(script string, into any) {
	c.Helper()
	c.must(json.Unmarshal([]byte(c.sh(script)), into))
}

func (c *cluster) write(name, content string) {
	c.Helper()
	c.must(os.WriteFile(filepath.Join(c.home, name), []byte(content), 0o600))
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// process is a server that runs until it is stopped or the test ends.
type process struct {
	t     *testing.T
	cmd   *exec.Cmd
	log   string
	ended chan struct{}
}

func start(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stdout = log
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := &process{t: t, cmd: cmd, log: log.Name(), ended: make(chan struct{})}
	go func() {
		cmd.Wait()
		close(p.ended)
	}()
	t.Cleanup(func() { p.stop(syscall.SIGKILL) })
	return p
}

func (p *process) stop(signal os.Signal) {
	p.cmd.Process.Signal(signal)
	<-p.ended
}

func (p *process) output() string {
	text, err := os.ReadFile(p.log)
	if err != nil {
		return fmt.Sprint(err)
	}
	return string(text)
}

// await polls until a condition holds. The test ends if the process ends without that.
func (p *process) await(what string, holds func() bool) {
	p.t.Helper()
	deadline := time.After(waitTimeout)
	ticks := time.Tick(250 * time.Millisecond)
	for !holds() {
		select {
		case <-ticks:
		case <-deadline:
			p.t.Fatalf("waited too long for %s:\n%s", what, p.output())
		case <-p.ended:
			if !holds() {
				p.t.Fatalf("the process ended during the wait for %s:\n%s", what, p.output())
			}
		}
	}
}

func (p *process) awaitOutput(text string) {
	p.t.Helper()
	p.await(text, func() bool { return strings.Contains(p.output(), text) })
}
