//go:build integration || race

package systemtest

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"godwit/node"
	"godwit/node/api/rpctest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

func linkToFile(t *testing.T, n *node.Node, token, url string) (string, error) {
	t.Helper()
	req := &pb.LinkContentRequest{Url: url}
	ctx := rpctest.WithHeader(t.Context(), "Authorization", "Bearer "+token)
	res, err := godwitv1connect.NewTransferServiceClient(rpctest.Client(nodetest.HTTPClient(n), "http://"+n.Addr())).LinkContent(ctx, req)
	if err != nil {
		return "", err
	}
	return res.GetPath(), nil
}

func TestLinkToAFileGivesOnlyThatFile(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	err := errors.Join(os.Mkdir(root+"/ml", 0o700), os.Symlink("../foreign", root+"/ml/link"))
	for _, name := range []string{"ml/first", "ml/second", "foreign"} {
		err = errors.Join(err, os.WriteFile(root+"/"+name, []byte(name), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	n := startNode(t, nodetest.WithRootToken(t, config.Config{FileRoots: []string{root}}))
	addNamespaces(t, n, &pb.Namespace{Name: "ml", Roots: []string{root + "/ml"}})
	writer := nodetest.IssueToken(t, n, "ml", "writer")
	for _, name := range []string{"foreign", "ml/link", "ml/missing", "ml"} {
		if _, err := linkToFile(t, n, writer, "file://"+root+"/"+name); err == nil {
			t.Errorf("%s has got a link", name)
		}
	}
	link, err := linkToFile(t, n, writer, "file://"+root+"/ml/first")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(nodetest.GetAs(t, n, "", link).Body); string(got) != "ml/first" || err != nil {
		t.Errorf("the link gives %q, %v", got, err)
	}
	wantRefusal := func(link string) {
		t.Helper()
		if res := nodetest.GetAs(t, n, writer, link); res.StatusCode != http.StatusForbidden {
			t.Errorf("GET %s: status %s, want 403", link, res.Status)
		}
	}
	wantRefusal(strings.Replace(link, "first", "second", 1))
	wantRefusal(strings.Replace(link, "namespace=ml", "namespace=default", 1))
	wantRefusal(strings.Replace(link, "signature=", "other=", 1))
	if err := nodetest.ClientAs(t, n, nodetest.RootToken, "ml").RevokeToken(t.Context(), "writer"); err != nil {
		t.Fatal(err)
	}
	wantRefusal(link)
}

func TestLinkToAFileThatIsCutOff(t *testing.T) {
	t.Parallel()
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "200000")
		_, _ = w.Write(make([]byte, 100_000))
	}))
	t.Cleanup(origin.Close)
	n := startNode(t, nodetest.WithRootToken(t, config.Config{EgressAllow: []string{"127.0.0.1"}}))
	if _, err := linkToFile(t, n, nodetest.RootToken, origin.URL+"/file?secret"); err == nil {
		t.Error("a link shows a query")
	}
	link, err := linkToFile(t, n, nodetest.RootToken, origin.URL+"/file")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(nodetest.GetAs(t, n, "", link).Body); err == nil {
		t.Errorf("%d bytes look like the whole file", len(got))
	}
}
