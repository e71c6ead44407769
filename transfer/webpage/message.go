package webpage

import (
	"bytes"
	"path"
	"regexp"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// neverText lists the extensions of formats that have binary data in their first bytes, or else "%PDF".
const neverText = " .zip .gz .tgz .bz2 .xz .zst .7z .rar .tar .iso .img .dmg .exe .msi .rpm .jar .whl .apk .pdf .epub .docx .xlsx" +
	" .parquet .nc .h5 .h5ad .hdf .bam .npy .npz .safetensors .gguf .jpg .jpeg .png .gif .webp .tif .tiff .mp3 .mp4 .mkv "

// mayBeText lists the extensions of data that is text or anything else, but is no report of an error.
const mayBeText = " .csv .tsv .bin "

// complaint matches the words of the usual error messages.
var complaint = regexp.MustCompile(`(?i)error|expired|denied|forbidden|unauthori[sz]ed|not found|invalid|exceeded|too many|try again|(log|sign) ?in`)

// judgeText is [Judge] for a response that is no HTML.
func judgeText(spec *request.Spec, response *Content) (Verdict, *errcode.Error) {
	extension := strings.ToLower(path.Ext(spec.Destination.URL()))
	contradictsListing := response.Listing == ListedOtherwise && response.Size >= 0
	// These formats may be text too, so only a complaint in the format of an API tells, or one that begins like a message.
	isReport := isDataType(response.Type) || hasPrefixFold(response.Head, "error: ")
	replacesData := strings.Contains(mayBeText, " "+extension+" ") && isReport && isComplaint(response.Head)
	unexpected := strings.Contains(neverText, " "+extension+" ") || contradictsListing || replacesData
	if !unexpected || !isMessage(response) {
		return Accept, nil
	}
	return Refuse, errcode.Errorf(errcode.WebPage, "the server sent a short text in place of the file; nothing was saved. "+
		"The link may have expired or need a login. To read the text, give it a name that ends in .html")
}

// isMessage reports whether a response is a short text that the server has generated. A server may decompress a
// stored file, such as a.json.gz, but then reports its date.
func isMessage(response *Content) bool {
	const longestSignature = 6
	head := response.Head
	if len(head) <= longestSignature || response.Size >= HeadSize || isBinary(head) || bytes.Contains(head, []byte("%PDF")) {
		return false
	}
	isStored := response.Shown.Header("Last-Modified") != ""
	// An API generates a.json.gz with the type of its content, and compresses it or sends it without a size.
	// See TestGeneratedArchiveIsNoMessage.
	isShortData := isDataType(response.Type) && response.Size >= 0 && !response.Encoded
	return !isStored && (isHTMLType(response.Type) || isShortData || isComplaint(head))
}

// isComplaint reports whether the first bytes of a response are few, and have the words of an error message.
func isComplaint(head []byte) bool {
	const longestComplaint = 1 << 10
	return len(head) <= longestComplaint && complaint.Match(head)
}

// isDataType reports whether a Content-Type is one in which APIs report errors.
func isDataType(contentType string) bool {
	switch mediaType(contentType) {
	case "application/json", "application/problem+json", "application/xml", "text/xml":
		return true
	}
	return false
}

// Interrupts reports whether a response of size bytes is an error message in place of the rest of a file. The file
// began to arrive with the response earlier, and has at least fileSize bytes. A new version of the file would keep its
// type and have a version of its own.
func Interrupts(earlier, response *content.Response, fileSize, size int64) bool {
	isStored := response.Header("Last-Modified") != "" || strings.HasPrefix(response.Header("Etag"), `"`)
	if earlier.StatusCode == 0 || isStored {
		return false
	}
	otherType := mediaType(earlier.ContentType()) != mediaType(response.ContentType())
	lostVersion := earlier.Header("Etag")+earlier.Header("Last-Modified") != "" && response.Header("Etag") == ""
	if size < 0 {
		return otherType && (lostVersion || isDataType(response.ContentType()))
	}
	return size < min(fileSize, HeadSize) && (otherType || lostVersion)
}
