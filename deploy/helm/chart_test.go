//go:build integration

// Package helm_test renders the chart with helm and checks the important parts of the output.
// TestCluster_Long installs it on a Kubernetes API server.
package helm_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"godwit/internal/speedtest"
	"godwit/node/config"
)

// kubeVersion is a Kubernetes version that the chart accepts; helm contacts no cluster.
const kubeVersion = "1.33.0"

func helm(t *testing.T, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	speedtest.Program(t, "helm")
	cmd := exec.CommandContext(t.Context(), "helm", args...)
	home := t.TempDir()
	cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home)
	var out, trouble bytes.Buffer
	cmd.Stdout = &out
	cmd.Stderr = &trouble
	err = cmd.Run()
	return out.String(), trouble.String(), err
}

// render returns the objects of the chart by kind and name.
func render(t *testing.T, args ...string) map[string]map[string]any {
	t.Helper()
	args = append([]string{"template", "trial", "godwit", "--namespace", "apps", "--kube-version", kubeVersion}, args...)
	out, trouble, err := helm(t, args...)
	if err != nil {
		t.Fatalf("helm %s: %v\n%s", strings.Join(args, " "), err, trouble)
	}
	found := map[string]map[string]any{}
	for dec := yaml.NewDecoder(strings.NewReader(out)); ; {
		var object map[string]any
		if err := dec.Decode(&object); errors.Is(err, io.EOF) {
			return found
		} else if err != nil {
			t.Fatal(err)
		}
		if object == nil {
			continue
		}
		name := text(t, object, "kind") + "/" + text(t, object, "metadata", "name")
		if found[name] != nil {
			t.Errorf("%s is there twice", name)
		}
		found[name] = object
	}
}

// at follows keys, and indexes of lists, into an object.
func at(t *testing.T, object any, path ...any) any {
	t.Helper()
	for i, step := range path {
		switch key := step.(type) {
		case string:
			within, _ := object.(map[string]any)
			object = within[key]
		case int:
			list, _ := object.([]any)
			if key >= len(list) {
				t.Fatalf("%v: there is no entry %d", path[:i], key)
			}
			object = list[key]
		}
	}
	return object
}

func text(t *testing.T, object any, path ...any) string {
	t.Helper()
	s, ok := at(t, object, path...).(string)
	if !ok {
		t.Fatalf("%v is no text but %v", path, at(t, object, path...))
	}
	return s
}

func valueFiles(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob("godwit/ci/*-values.yaml")
	if err != nil || len(files) < 3 {
		t.Fatalf("the value files are %v, %v; want at least 3, nil", files, err)
	}
	return files
}

func TestChartIsValid(t *testing.T) {
	for _, file := range valueFiles(t) {
		if out, trouble, err := helm(t, "lint", "--strict", "godwit", "--values", file); err != nil {
			t.Errorf("helm lint with %s: %v\n%s%s", file, err, out, trouble)
		}
		render(t, "--values", file)
	}
}

// TestNodesTakeTheConfiguration checks that a node accepts the chart's configuration file. A node
// rejects keys that it does not know.
func TestNodesTakeTheConfiguration(t *testing.T) {
	for _, file := range valueFiles(t) {
		objects := render(t, "--values", file)
		path := filepath.Join(t.TempDir(), "godwit.yaml")
		if err := os.WriteFile(path, []byte(text(t, objects["ConfigMap/trial-godwit"], "data", "godwit.yaml")), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg, err := config.Load(path)
		if err != nil {
			t.Errorf("loading the configuration rendered from %s: %v", file, err)
		}
		if cfg.SecretsKeyFile == "" || cfg.GossipKeyFile == "" || cfg.APITokenFile == "" || cfg.StateStore == "" {
			t.Errorf("the configuration rendered from %s is %+v, want a secrets key, a gossip key, a token file and a state store", file, cfg)
		}
		if secret := cfg.TLSCert != "" && cfg.TLSKey != "" && cfg.TLSCA != ""; secret == cfg.Insecure {
			t.Errorf("%s: with certificates %v, insecure %v", file, secret, cfg.Insecure)
		}
		if len(cfg.Join) != 1 || cfg.Join[0] != "trial-godwit-nodes.apps.svc.cluster.local:7482" {
			t.Errorf("%s joins %v", file, cfg.Join)
		}
	}
}

func TestPods(t *testing.T) {
	objects := render(t, "--values", "godwit/ci/minimal-values.yaml")
	set := objects["StatefulSet/trial-godwit"]
	pod := at(t, set, "spec", "template", "spec")
	container := at(t, pod, "containers", 0)
	want := func(what, got, want any) {
		t.Helper()
		if got != want {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}
	want("replicas", at(t, set, "spec", "replicas"), 3)
	want("pause of a rollout", at(t, set, "spec", "minReadySeconds"), 30)
	want("policy", at(t, set, "spec", "podManagementPolicy"), "Parallel")
	headless := text(t, set, "spec", "serviceName")
	want("headless", at(t, objects["Service/"+headless], "spec", "clusterIP"), "None")
	want("addresses before ready", at(t, objects["Service/"+headless], "spec", "publishNotReadyAddresses"), true)
	want("token of the service account", at(t, pod, "automountServiceAccountToken"), false)
	// A node would interpret the environment variables that Kubernetes sets for services as flags.
	want("variables of services", at(t, pod, "enableServiceLinks"), false)
	want("user", at(t, pod, "securityContext", "runAsNonRoot"), true)
	want("system calls", at(t, pod, "securityContext", "seccompProfile", "type"), "RuntimeDefault")
	want("root file system", at(t, container, "securityContext", "readOnlyRootFilesystem"), true)
	want("capabilities", at(t, container, "securityContext", "capabilities", "drop", 0), "ALL")
	want("live", at(t, container, "livenessProbe", "httpGet", "path"), "/livez")
	want("ready", at(t, container, "readinessProbe", "httpGet", "path"), "/readyz")
	want("scheme", at(t, container, "startupProbe", "httpGet", "scheme"), "HTTPS")
	grace, _ := at(t, pod, "terminationGracePeriodSeconds").(int)
	pause, _ := at(t, container, "lifecycle", "preStop", "sleep", "seconds").(int)
	// According to docs/maintenance.md, a node stops within 25 s.
	if grace < pause+25 || pause == 0 {
		t.Errorf("%d s to stop in, of which %d s are a pause", grace, pause)
	}
	all := fmt.Sprint(at(t, container, "args"), at(t, container, "env"))
	for _, arg := range []string{"--name=$(POD_NAME)", "GODWIT_ADVERTISE value:$(POD_NAME)." + headless + ".apps.svc.cluster.local"} {
		if !strings.Contains(all, arg) {
			t.Errorf("%s lacks %s", all, arg)
		}
	}
	if objects["PodDisruptionBudget/trial-godwit"] == nil || objects["NetworkPolicy/trial-godwit"] == nil {
		t.Error("no budget, or no policy")
	}
}

func TestSecurityContexts(t *testing.T) {
	const rest = "fsGroupChangePolicy:OnRootMismatch runAsNonRoot:true seccompProfile:map[type:RuntimeDefault]"
	for set, want := range map[string]struct{ pod, container string }{
		"podSecurityContext.runAsUser=1000680000,securityContext.readOnlyRootFilesystem=false":                 {"runAsUser:1000680000", "readOnlyRootFilesystem:false"},
		"podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=null": {"map[" + rest + "]", "drop:[ALL]"},
		"podSecurityContext=null,securityContext=null":                                                         {"map[]", "map[]"},
	} {
		objects := render(t, "--values", "godwit/ci/minimal-values.yaml", "--set", set)
		for _, pod := range []any{at(t, objects["StatefulSet/trial-godwit"], "spec", "template", "spec"), at(t, objects["Pod/trial-godwit-test"], "spec")} {
			if got := fmt.Sprint(at(t, pod, "securityContext")); !strings.Contains(got, want.pod) {
				t.Errorf("with %s, a pod has %s, want %s", set, got, want.pod)
			}
			if got := fmt.Sprint(at(t, pod, "containers", 0, "securityContext")); !strings.Contains(got, want.container) {
				t.Errorf("with %s, a container has %s, want %s", set, got, want.container)
			}
		}
	}
}

func TestAsSubchart(t *testing.T) {
	parent := t.TempDir()
	const chart = "{apiVersion: v2, name: parent, version: 1.0.0, dependencies: [{name: godwit, version: '>0.0.0-0', condition: godwit.enabled}]}"
	const values = "godwit: {stateStore: 's3://state/godwit', keys: {existingSecret: k}, tls: {existingSecret: t}, podSecurityContext: {runAsUser: null}}"
	err := errors.Join(
		os.CopyFS(filepath.Join(parent, "charts", "godwit"), os.DirFS("godwit")),
		os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte(chart), 0o600),
		os.WriteFile(filepath.Join(parent, "values.yaml"), []byte(values), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for _, enabled := range []bool{true, false} {
		out, trouble, err := helm(t, "template", "trial", parent, "--kube-version", kubeVersion, "--set", fmt.Sprint("godwit.enabled=", enabled))
		if err != nil || strings.Contains(out, "kind: StatefulSet") != enabled || strings.Contains(out, "runAsUser: 65532") {
			t.Errorf("helm template with enabled=%t: %v, want a StatefulSet only if it is true, and no user\n%s%s", enabled, err, trouble, out)
		}
	}
}

// TestCommandsInAPodCallItsNode checks that the variables for commands agree with the configuration, which they override.
func TestCommandsInAPodCallItsNode(t *testing.T) {
	for scheme, set := range map[string]string{"https": "tls.cert=own.crt,keys.token=own", "http": "tls.enabled=false"} {
		objects := render(t, "--values", "godwit/ci/minimal-values.yaml", "--set", set)
		env := map[string]any{}
		for _, e := range at(t, objects["StatefulSet/trial-godwit"], "spec", "template", "spec", "containers", 0, "env").([]any) {
			env[text(t, e, "name")] = at(t, e, "value")
		}
		var want map[string]any
		if err := yaml.Unmarshal([]byte(text(t, objects["ConfigMap/trial-godwit"], "data", "godwit.yaml")), &want); err != nil {
			t.Fatal(err)
		}
		want["server"] = scheme + "://$(GODWIT_ADVERTISE):7480"
		for _, flag := range []string{"server", "api-token-file", "tls-ca", "tls-cert", "tls-key"} {
			if name := "GODWIT_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_")); env[name] != want[flag] {
				t.Errorf("with %s, %s is %v, want %v", set, name, env[name], want[flag])
			}
		}
	}
}

func TestTokensOfServiceAccounts(t *testing.T) {
	objects := render(t, "--values", "godwit/ci/full-values.yaml")
	file := text(t, objects["ConfigMap/trial-godwit"], "data", "godwit.yaml")
	pod := fmt.Sprint(at(t, objects["StatefulSet/trial-godwit"], "spec", "template", "spec"))
	for _, want := range []string{"k8s:", "sso:", "token-file: /etc/godwit/kubernetes/token", "mountPath:/etc/godwit/kubernetes ", "serviceAccountToken:map[path:token]"} {
		if !strings.Contains(file+pod, want) {
			t.Errorf("neither the configuration nor the pod has %q", want)
		}
	}
	if got := text(t, objects["ServiceMonitor/trial-godwit"], "spec", "endpoints", 0, "authorization", "credentials", "name"); got != "godwit-monitor" {
		t.Errorf("Prometheus gets the token in %s", got)
	}
}

// TestCertificateNamesWhatIsAdvertised checks that the certificate covers the advertised name,
// which other nodes verify.
func TestCertificateNamesWhatIsAdvertised(t *testing.T) {
	objects := render(t, "--values", "godwit/ci/full-values.yaml")
	first := text(t, objects["Certificate/trial-godwit"], "spec", "dnsNames", 0)
	if first != "*.trial-godwit-nodes.apps.svc.cluster.local" {
		t.Errorf("the certificate names %s", first)
	}
	usages, _ := at(t, objects["Certificate/trial-godwit"], "spec", "usages").([]any)
	if len(usages) != 3 {
		t.Errorf("the certificate is for %v", usages)
	}
}

func TestRefusedValues(t *testing.T) {
	for set, want := range map[string]string{
		"stateStore=postgres://u:secret@127.0.0.1/db":                     "postgres.existingSecret",
		"stateStore=postgres://127.0.0.1/db?password=secret":              "postgres.existingSecret",
		"stateStore=dir:///data/state,replicas=2":                         "stateStore",
		"stateStore=dir:///data/state,replicas=1":                         "persistence.enabled",
		"stateStore=dir:///srv/state,replicas=1,persistence.enabled=true": "below /data",
		"stateStore=":                        "say where the state is",
		"stateStore=nfs://x/y":               "stateStore",
		"keys.existingSecret=":               "keys.existingSecret",
		"tls.existingSecret=":                "existingSecret or enable certManager",
		"tls.certManager.enabled=true":       "issuerRef",
		"enabled=false":                      "condition",
		"minReadySeconds=-1":                 "minReadySeconds",
		"replica=3":                          "replica",
		"replicas=-1":                        "replicas",
		"enabled=null,minReadySeconds=null":  "--reset-then-reuse-values",
		"tls.clientCerts=no":                 "clientCerts",
		"config.client-certs=optional":       "config.client-certs",
		"image.digest=latest":                "digest",
		"config.join=elsewhere":              "config.join",
		"config.insecure=true":               "config.insecure",
		"terminationGracePeriodSeconds=10":   "terminationGracePeriodSeconds",
		"knownHosts=a,config.known-hosts=/b": "config.known-hosts",
		"caBundle.existingConfigMap=a,caBundle.existingSecret=b":                               "either existingConfigMap or existingSecret",
		"extraVolumeMounts[0].name=a":                                                          "mountPath",
		"serviceMonitor.enabled=true":                                                          "serviceMonitor.tokenSecret",
		"serviceMonitor.enabled=true,serviceMonitor.tokenSecret=keys,keys.existingSecret=keys": "serviceMonitor.tokenSecret",
		"serviceMonitor.enabled=true,serviceMonitor.tokenSecret=monitor":                       "serviceMonitor.clientSecret",
		"serviceMonitor.enabled=true,serviceMonitor.tokenSecret=monitor,tls.clientCerts=null":  "serviceMonitor.clientSecret",
		"serviceMonitor.on=true":                                                               "serviceMonitor",
	} {
		out, trouble, err := helm(t, "template", "trial", "godwit", "--kube-version", kubeVersion,
			"--values", "godwit/ci/minimal-values.yaml", "--set", set)
		if err == nil || !strings.Contains(trouble, want) {
			t.Errorf("helm template --set %s: %v, want a failure that names %q\n%s%s", set, err, want, out, trouble)
		}
	}
}

// TestAlerts checks the chart's copy of the alerts. A chart cannot link to a file outside of it.
func TestAlerts(t *testing.T) {
	ours, err := os.ReadFile("godwit/files/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	theirs, err := os.ReadFile("../prometheus/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(ours, theirs) {
		t.Error("the alerts differ: cp deploy/prometheus/alerts.yaml deploy/helm/godwit/files/")
	}
	rule := render(t, "--values", "godwit/ci/full-values.yaml")["PrometheusRule/trial-godwit"]
	rules, _ := at(t, rule, "spec", "groups", 0, "rules").([]any)
	if len(rules) < 10 {
		t.Fatalf("%d rules", len(rules))
	}
	manual, err := os.ReadFile("../../docs/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rules {
		name := text(t, r, "alert")
		if !strings.Contains(string(manual), "\n### "+name+"\n") {
			t.Errorf("the manual does not say what to do about %s", name)
		}
		if expr := text(t, r, "expr"); strings.Contains(expr, `job="godwit"`) {
			t.Errorf("%s is about another job: %s", name, expr)
		}
	}
}

// With --reuse-values, an upgrade has no defaults for the values that the installed chart lacks.
func TestOptionalValuesMayBeMissing(t *testing.T) {
	const values = "godwit/ci/minimal-values.yaml"
	const added = "caBundle=null,knownHosts=null,extraVolumes=null,extraVolumeMounts=null,extraInitContainers=null," +
		"global=null,commonLabels=null,annotations=null,image.digest=null,tls.clientCerts=null,service.extraSpec=null," +
		"extraEnvFrom=null,extraObjects=null"
	got := fmt.Sprint(render(t, "--values", values, "--set", added))
	if want := fmt.Sprint(render(t, "--values", values)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestPasswordOfDatabase(t *testing.T) {
	set := render(t, "--values", "godwit/ci/postgres-values.yaml")["StatefulSet/trial-godwit"]
	env := at(t, set, "spec", "template", "spec", "containers", 0, "env").([]any)
	last := env[len(env)-1]
	secret := at(t, last, "valueFrom", "secretKeyRef")
	if text(t, last, "name") != "PGPASSWORD" || text(t, secret, "name") != "godwit-database" || text(t, secret, "key") != "password" {
		t.Errorf("the last variable is %v", last)
	}
}
