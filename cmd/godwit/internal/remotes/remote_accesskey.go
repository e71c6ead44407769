package remotes

import (
	"encoding/csv"
	"slices"
	"strings"

	pb "godwit/protos/godwit/v1"
)

// parseAccessKeys parses an access key file downloaded from the AWS console. It returns nil unless the lines contain
// exactly one key. The file is CSV, but a spreadsheet may have saved it with a different separator. Older consoles
// wrote two NAME=VALUE lines for the root user.
func parseAccessKeys(lines []string) *pb.RemoteSecret {
	var tables [][][]string
	if len(lines) == 2 {
		firstName, firstValue, _ := strings.Cut(lines[0], "=")
		secondName, secondValue, _ := strings.Cut(lines[1], "=")
		tables = append(tables, [][]string{{firstName, secondName}, {firstValue, secondValue}})
	}
	for _, separator := range ",;\t" {
		r := csv.NewReader(strings.NewReader(strings.Join(lines, "\n")))
		r.Comma = separator
		r.FieldsPerRecord = -1
		r.TrimLeadingSpace = separator != '\t'
		rows, _ := r.ReadAll() // may fail if this is the wrong separator
		tables = append(tables, rows)
	}
	for _, rows := range tables {
		if keys := accessKeysIn(rows); len(keys) == 1 {
			return keys[0]
		}
	}
	return nil
}

// accessKeysIn returns the keys in the rows below a table's header.
func accessKeysIn(rows [][]string) (keys []*pb.RemoteSecret) {
	id := -1
	secret := -1
	for _, row := range rows {
		if id < 0 || secret < 0 {
			id = column(row, "accesskeyid")
			secret = column(row, "secretaccesskey", "secretkey")
			continue
		}
		if len(row) <= max(id, secret) {
			continue
		}
		key := &pb.RemoteSecret{
			AccessKeyId:     strings.TrimSpace(row[id]),
			SecretAccessKey: strings.TrimSpace(row[secret]),
		}
		if key.GetAccessKeyId() != "" && key.GetSecretAccessKey() != "" {
			keys = append(keys, key)
		}
	}
	return keys
}

// column returns the index of the heading with one of the names, or -1. Case, spaces, underscores and the
// prefix "AWS" are ignored.
func column(headings []string, names ...string) int {
	return slices.IndexFunc(headings, func(heading string) bool {
		name := strings.ReplaceAll(strings.Join(strings.Fields(heading), ""), "_", "")
		return slices.Contains(names, strings.TrimPrefix(strings.ToLower(name), "aws"))
	})
}
