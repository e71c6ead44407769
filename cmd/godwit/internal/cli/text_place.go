package cli

import "godwit/transfer/place"

// ShownPlace formats a destination for display.
func ShownPlace(destination string) string {
	if path, isFile := place.FilePath(destination); isFile {
		return Printable(path)
	}
	return Printable(destination)
}
