package manage

import (
	"bytes"
	"iter"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
)

// A long list is printed in pages, so that memory does not grow with its length. The columns of a table
// are aligned within tableRows rows, and never become narrower. Encoding needs far more memory for each transfer.
const (
	tableRows   = 1000
	encodedRows = 50
)

// printTransferList prints a list in the format of the command.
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

// listMarks has, for each format, the texts before and after the transfers of an encoded
// [pb.ListTransfersResponse], and the text between two of them.
var listMarks = map[string]struct{ before, after, between string }{
	cli.JSON: {"\"transfers\": [\n", "\n  ]", ",\n"},
	cli.YAML: {"transfers:\n", "\nnextPageToken:", "\n"},
}

// printEncodedList prints the document that the whole list would have as one message. After an error
// the document has no end, so that a script cannot take it for the whole list.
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

// eachPage calls visit with up to size entries of a list at a time. Only an empty list has an empty page.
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
