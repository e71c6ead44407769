package manage

import (
	"bytes"
	"iter"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
)

// Long lists are printed in pages to bound memory use. Table columns are aligned within each page of tableRows rows and
// never shrink. JSON and YAML use smaller pages because encoding needs far more memory per transfer.
const (
	tableRows   = 1000
	encodedRows = 50
)

// printTransferList prints a list in the selected output format.
func printTransferList(a *cli.App, list iter.Seq2[*pb.Transfer, error], all allNamespaces) error {
	if a.Format != cli.Table {
		return printEncodedList(a, list)
	}
	if cli.IsTerminal(a.Stdout) {
		return eachPage(list, tableRows, func(page []*pb.Transfer) error {
			progress.PrintTransfers(a, a.Stdout, page, bool(all))
			return nil
		})
	}
	table := newTransferTable(a, a.Stdout, all)
	now := time.Now()
	return eachPage(list, tableRows, func(page []*pb.Transfer) error {
		addTransferRows(table, page, all, now)
		table.Flush(a.Stdout)
		return nil
	})
}

// listMarks holds, for each format, the text before, after and between the transfers in an encoded
// [pb.ListTransfersResponse].
var listMarks = map[string]struct{ before, after, between string }{
	cli.JSON: {"\"transfers\": [\n", "\n  ]", ",\n"},
	cli.YAML: {"transfers:\n", "\nnextPageToken:", "\n"},
}

// printEncodedList streams the list as a single JSON or YAML document. On error the document is left unterminated, so
// that a script cannot mistake it for the complete list.
func printEncodedList(a *cli.App, list iter.Seq2[*pb.Transfer, error]) error {
	marks := listMarks[a.Format]
	var end []byte
	err := eachPage(list, encodedRows, func(page []*pb.Transfer) error {
		text, err := a.Encode(&pb.ListTransfersResponse{Transfers: page})
		if err != nil || len(page) == 0 {
			end = text
			return err
		}
		if end != nil {
			_, text, _ = bytes.Cut(text, []byte(marks.before))
			text = append([]byte(marks.between), text...)
		}
		cut := bytes.LastIndex(text, []byte(marks.after))
		end = text[cut:]
		_, err = a.Stdout.Write(text[:cut])
		return err
	})
	if err != nil {
		return err
	}
	_, err = a.Stdout.Write(end)
	return err
}

// eachPage calls visit with successive pages of up to size entries. A page is empty only if the whole list is.
func eachPage(list iter.Seq2[*pb.Transfer, error], size int, visit func([]*pb.Transfer) error) error {
	var page []*pb.Transfer
	for t, err := range list {
		if err != nil {
			return err
		}
		if len(page) == size {
			if err := visit(page); err != nil {
				return err
			}
			page = nil
		}
		page = append(page, t)
	}
	return visit(page)
}
