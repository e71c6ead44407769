//go:build integration

package helm_test

import (
	"fmt"
	"path"
	"strings"
	"testing"
)

const statefulSet = "StatefulSet/trial-godwit"

func renderMinimal(t *testing.T, set string) map[string]map[string]any {
	t.Helper()
	return render(t, "--values", "godwit/ci/minimal-values.yaml", "--set", set)
}

func TestMetadataOfAllObjects(t *testing.T) {
	for name, object := range render(t, "--values", "godwit/ci/full-values.yaml") {
		if got := at(t, object, "metadata", "namespace"); got != "apps" {
			t.Errorf("%s has the namespace %v, want apps", name, got)
		}
		if name == "ConfigMap/trial-object" || name == "ConfigMap/trial-string" {
			continue // from extraObjects
		}
		labels := at(t, object, "metadata", "labels")
		if at(t, labels, "team") != "data" || at(t, labels, "app.kubernetes.io/name") != "godwit" {
			t.Errorf("%s has the labels %v, want the team of commonLabels and the name of the chart", name, labels)
		}
	}
}

func TestExtraValues(t *testing.T) {
	objects := render(t, "--values", "godwit/ci/full-values.yaml", "--set", "replicas=0,commonLabels.tier=batch")
	set := objects[statefulSet]
	pod := at(t, set, "spec", "template")
	for _, c := range []struct {
		got  any
		want string
	}{
		{at(t, set, "spec", "replicas"), "0"},
		{at(t, set, "metadata", "annotations"), "map[argocd.argoproj.io/sync-wave:1]"},
		{at(t, pod, "metadata", "labels", "tier"), "batch"},
		{at(t, pod, "metadata", "labels", "team"), "platform"},
		{at(t, objects["ServiceMonitor/trial-godwit"], "metadata", "labels", "release"), "prometheus"},
		{at(t, pod, "spec", "containers", 0, "envFrom"), "[map[secretRef:map[name:godwit-s3]] map[secretRef:map[name:azure]]]"},
		{at(t, objects["Service/trial-godwit"], "spec", "loadBalancerSourceRanges"), "[10.0.0.0/8]"},
		{at(t, objects["Service/trial-godwit"], "spec", "ports", 0, "port"), "7480"},
		{at(t, objects["ConfigMap/trial-object"], "kind"), "ConfigMap"},
		{at(t, objects["ConfigMap/trial-string"], "kind"), "ConfigMap"},
	} {
		if got := fmt.Sprint(c.got); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestPodLabelsKeepTheSelector(t *testing.T) {
	const set = `podLabels.app\.kubernetes\.io/name=x,podLabels.app\.kubernetes\.io/instance=x,podLabels.app\.kubernetes\.io/component=x`
	spec := at(t, renderMinimal(t, set)[statefulSet], "spec")
	got := at(t, spec, "template", "metadata", "labels")
	want := at(t, spec, "selector", "matchLabels")
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("pods have the labels %v, want %v", got, want)
	}
}

func TestNumericNamesAreStrings(t *testing.T) {
	objects := render(t, "--values", "godwit/ci/minimal-values.yaml", "--set-string", "nameOverride=1,fullnameOverride=2,serviceAccount.name=3")
	set := objects["StatefulSet/2"]
	for want, got := range map[string]any{
		"1": at(t, set, "metadata", "labels", "app.kubernetes.io/name"),
		"2": at(t, set, "metadata", "name"),
		"3": at(t, set, "spec", "template", "spec", "serviceAccountName"),
	} {
		if got != want {
			t.Errorf("got %#v, want %q", got, want)
		}
	}
}

// An upgrade fails if one of these fields differs from that of the installed chart.
func TestImmutableFieldsAreThoseOfEarlierCharts(t *testing.T) {
	const labels = "map[app.kubernetes.io/component:node app.kubernetes.io/instance:trial app.kubernetes.io/name:godwit]"
	spec := at(t, renderMinimal(t, "persistence.enabled=true,commonLabels.team=data,annotations.a=b")[statefulSet], "spec")
	for field, want := range map[string]string{
		"selector":            "map[matchLabels:" + labels + "]",
		"serviceName":         "trial-godwit-nodes",
		"podManagementPolicy": "Parallel",
		"volumeClaimTemplates": "[map[apiVersion:v1 kind:PersistentVolumeClaim metadata:map[labels:" + labels + " name:data] " +
			"spec:map[accessModes:[ReadWriteOnce] resources:map[requests:map[storage:1Gi]]]]]",
	} {
		if got := fmt.Sprint(at(t, spec, field)); got != want {
			t.Errorf("%s is %s, want %s", field, got, want)
		}
	}
}

func TestImageReference(t *testing.T) {
	const mirror = "global.image.registry=mirror.example/cache,"
	for set, want := range map[string]string{
		"image.digest=sha256:0123":                            "godwit@sha256:0123",
		"global.image=other":                                  "godwit:v1",
		mirror + "image.repository=team/godwit":               "mirror.example/cache/team/godwit:v1",
		mirror + "image.repository=registry.example:5/godwit": "mirror.example/cache/godwit:v1",
		mirror + "image.repository=mirror.example/cache/app":  "mirror.example/cache/app:v1",
	} {
		objects := renderMinimal(t, "image.tag=v1,"+set)
		for _, pod := range []any{at(t, objects[statefulSet], "spec", "template"), objects["Pod/trial-godwit-test"]} {
			if got := text(t, pod, "spec", "containers", 0, "image"); got != want {
				t.Errorf("with %s, the image is %s, want %s", set, got, want)
			}
		}
	}
}

func TestVolumeOnTmp(t *testing.T) {
	const own = "extraVolumes[0].name=tmp,extraVolumeMounts[0].name=tmp,extraVolumeMounts[0].mountPath="
	for set, want := range map[string]string{
		"replicas=3":     "[godwit-tmp]",
		own + "/scratch": "[godwit-tmp]",
		own + "/tmp":     "[tmp]",
		own + "/tmp/":    "[tmp]",
		"files.existingClaim=a,files.mountPath=/tmp":   "[files]",
		"securityContext.readOnlyRootFilesystem=false": "[]",
	} {
		var got []string
		for _, mount := range at(t, renderMinimal(t, set)[statefulSet], "spec", "template", "spec", "containers", 0, "volumeMounts").([]any) {
			if path.Clean(text(t, mount, "mountPath")) == "/tmp" {
				got = append(got, text(t, mount, "name"))
			}
		}
		if fmt.Sprint(got) != want {
			t.Errorf("with %s, /tmp has the volumes %v, want %s", set, got, want)
		}
	}
}

func TestClientCerts(t *testing.T) {
	for set, want := range map[string]string{
		"tls.clientCerts=optional":                   "optional",
		"tls.clientCerts=required":                   "required",
		"tls.clientCerts=optional,tls.enabled=false": "",
	} {
		file := text(t, renderMinimal(t, set)["ConfigMap/trial-godwit"], "data", "godwit.yaml")
		_, rest, _ := strings.Cut(file, "client-certs: ")
		if got, _, _ := strings.Cut(rest, "\n"); got != want {
			t.Errorf("with %s, client-certs is %q, want %q", set, got, want)
		}
	}
}

// The key of the nodes would let Prometheus join the cluster.
func TestPrometheusGetsOnlyItsOwnCertificate(t *testing.T) {
	for set, want := range map[string]any{
		"serviceMonitor.clientSecret=prometheus":                          "prometheus",
		"serviceMonitor.clientSecret=prometheus,tls.clientCerts=optional": "prometheus",
		"tls.clientCerts=optional":                                        nil,
		"tls.enabled=false":                                               nil,
	} {
		objects := renderMinimal(t, "serviceMonitor.enabled=true,serviceMonitor.tokenSecret=monitor,"+set)
		endpoint := at(t, objects["ServiceMonitor/trial-godwit"], "spec", "endpoints", 0)
		cert := at(t, endpoint, "tlsConfig", "cert", "secret", "name")
		key := at(t, endpoint, "tlsConfig", "keySecret", "name")
		if cert != want || key != want {
			t.Errorf("with %s, the certificate is in %v and the key in %v, want %v", set, cert, key, want)
		}
	}
}
