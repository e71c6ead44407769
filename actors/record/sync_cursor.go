package record

import (
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/syncs"
)

func encodeCursor(at *syncs.Cursor) *recordpb.SyncCursor {
	return &recordpb.SyncCursor{
		After:               []byte(at.After),
		Files:               encodePaths(at.Files),
		Links:               encodePaths(at.Links),
		SourceFiles:         at.Listed.Source,
		DestinationFiles:    at.Listed.Destination,
		Paths:               at.Paths,
		IndexedFiles:        at.Findings.Indexed,
		ExtraFiles:          at.Findings.Extra,
		UnusedChecksums:     at.Findings.UnusedChecksums,
		FirstUnusedChecksum: []byte(at.Findings.FirstUnused),
		DroppedFolders:      at.Findings.DroppedFolders,
		SourceMayHide:       at.Findings.SourceMayHide,
		UnreadFolders:       at.Findings.UnreadFolders,
		FirstUnreadFolder:   []byte(at.Findings.FirstUnread),
		ExcludedFiles:       at.Findings.Excluded,
		FirstExcludedFile:   []byte(at.Findings.FirstExcluded),
		LeftProbe:           []byte(at.Findings.LeftProbe),
	}
}

func decodeCursor(b *recordpb.SyncCursor) syncs.Cursor {
	return syncs.Cursor{
		After:  string(b.GetAfter()),
		Files:  decodePaths(b.GetFiles()),
		Links:  decodePaths(b.GetLinks()),
		Listed: syncs.Listed{Source: b.GetSourceFiles(), Destination: b.GetDestinationFiles()},
		Paths:  b.GetPaths(),
		Findings: syncs.Findings{
			Indexed:         b.GetIndexedFiles(),
			Extra:           b.GetExtraFiles(),
			UnusedChecksums: b.GetUnusedChecksums(),
			FirstUnused:     string(b.GetFirstUnusedChecksum()),
			DroppedFolders:  b.GetDroppedFolders(),
			SourceMayHide:   b.GetSourceMayHide(),
			UnreadFolders:   b.GetUnreadFolders(),
			FirstUnread:     string(b.GetFirstUnreadFolder()),
			Excluded:        b.GetExcludedFiles(),
			FirstExcluded:   string(b.GetFirstExcludedFile()),
			LeftProbe:       string(b.GetLeftProbe()),
		},
	}
}

// encodePaths converts paths to bytes, because they need not be UTF-8.
func encodePaths(paths []string) (encoded [][]byte) {
	for _, path := range paths {
		encoded = append(encoded, []byte(path))
	}
	return encoded
}

func decodePaths(encoded [][]byte) (paths []string) {
	for _, path := range encoded {
		paths = append(paths, string(path))
	}
	return paths
}
