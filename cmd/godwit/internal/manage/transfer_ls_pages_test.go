package manage

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func sampleTransfers(n int) (all []*pb.Transfer) {
	for i := range n {
		all = append(all, &pb.Transfer{Id: fmt.Sprint("t", i), CancelReason: "transfers:\n\nnextPageToken: \n  ]\n\n"})
	}
	return all
}

// listOf yields transfers, and then an error unless that is nil.
func listOf(all []*pb.Transfer, end error) iter.Seq2[*pb.Transfer, error] {
	return func(yield func(*pb.Transfer, error) bool) {
		for _, t := range all {
			if !yield(t, nil) {
				return
			}
		}
		if end != nil {
			yield(nil, end)
		}
	}
}

func appWithFormat(format string) (*cli.App, *bytes.Buffer) {
	var out bytes.Buffer
	return &cli.App{Stdout: &out, Format: format, Lookup: func(string) (string, bool) { return "", false }}, &out
}

func TestPagesMakeOneDocument(t *testing.T) {
	for _, format := range []string{cli.JSON, cli.YAML} {
		for _, n := range []int{0, 1, encodedRows, 2*encodedRows + 1} {
			a, out := appWithFormat(format)
			all := sampleTransfers(n)
			want, err := a.Encode(&pb.ListTransfersResponse{Transfers: all})
			if err := errors.Join(err, printTransferList(a, listOf(all, nil), false)); err != nil {
				t.Fatal(err)
			}
			if out.String() != string(want) {
				t.Errorf("%d transfers as %s:\n%s\nwant\n%s", n, format, out, want)
			}
		}
	}
}

// TestPagesArePrintedBeforeTheListEnds also shows that a broken list is not valid JSON.
func TestPagesArePrintedBeforeTheListEnds(t *testing.T) {
	broken := errors.New("the server has stopped")
	for format, n := range map[string]int{cli.Table: 2 * tableRows, cli.JSON: encodedRows, cli.YAML: encodedRows} {
		a, out := appWithFormat(format)
		if err := printTransferList(a, listOf(sampleTransfers(n+1), broken), false); !errors.Is(err, broken) {
			t.Errorf("%s: the error is %v, want %v", format, err, broken)
		}
		if last := fmt.Sprint("t", n-1); !strings.Contains(out.String(), last) || json.Valid(out.Bytes()) {
			t.Errorf("%s: got\n%s\nwant an unfinished list up to %s", format, out, last)
		}
		if lines := strings.Count(out.String(), "\n"); format == cli.Table && lines != n+1 {
			t.Errorf("the table has %d lines, want the titles and %d rows", lines, n)
		}
	}
}
