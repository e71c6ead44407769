// Package webpage decides whether a response is a web page or an error message in place of the requested
// file. Servers send login forms, quota notices and virus warnings with status 200. They do so for uploads too.
//
// This package is not a supported API, and may change in any release.
package webpage

import (
	"fmt"
	"mime"
	"path"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Content is the start of a response or of a file.
type Content struct {
	// Type is the Content-Type, "" if there is none.
	Type string
	// Head holds the first bytes of the content: HeadSize bytes, the whole content, or enough bytes
	// for [Decided] to return true.
	Head []byte
	// Listing is set for a response whose file was found in the listing of a folder.
	Listing Listing
	// Size is the size of the whole response in bytes, or content.UnknownSize.
	Size int64
	// Encoded means that the response is compressed. Head is then decompressed, and Size is not.
	Encoded bool
	// Shown has the final URL and the headers of a response, as far as they are known.
	Shown content.Response
}

// Listing is what the listing of a folder says about the response for one of its files.
type Listing int

// The relations between a listing and a response.
const (
	// Unlisted: the user has named the URL, which may well be that of a web page.
	Unlisted Listing = iota
	// Listed: the listing has the file, but neither confirms nor contradicts the response.
	Listed
	// ListedAlike: the response has the listed size or time, so it is the file whatever it contains.
	ListedAlike
	// ListedOtherwise: the response does not have the listed size.
	ListedOtherwise
)

// CompareListing reports what the listed version of a file says about the version in a response.
// Encoded means that the response is compressed, so that its size is not that of the file.
func CompareListing(listed, got *content.Version, encoded bool) Listing {
	sized := got.Size >= 0 && !encoded
	timed := listed.Conclusive() && !listed.ModTime.IsZero() && !got.ModTime.IsZero()
	switch {
	case listed.Size < 0:
		return Listed
	case sized && got.Size != listed.Size:
		return ListedOtherwise
	case timed && !listed.SameTime(got):
		return Listed
	case sized, listed.SameTime(got):
		return ListedAlike
	case got.ModTime.IsZero(): // a generated page has neither a size nor a time
		return ListedOtherwise
	}
	return Listed
}

// Previous describes the last version of a download. The zero value means that there is none.
type Previous struct {
	// Exists means that there is a file that the download replaces or supersedes.
	Exists bool
	// Content is the start of that file, if it can be read. If there is no such file, only Content.Type is
	// set, to the type of the last download.
	Content
}

// Verdict is the result of [Judge].
type Verdict int

// The verdicts.
const (
	// Accept: the response is no web page, or nothing suggests another kind of file.
	Accept Verdict = iota
	// Refuse: the response is an unexpected web page or an error message.
	Refuse
	// NeedsPrevious: the verdict depends on the previous version, which was not given.
	NeedsPrevious
)

// Applies reports whether a download's response with this content type can be an unexpected web
// page, in which case [Judge] needs its first bytes. It is false if a checksum is declared, because
// that is a stricter test, unless patient work has to tell a portal's page from wrong content.
func Applies(spec *request.Spec, contentType string) bool {
	if !spec.Source.Scheme().OverHTTP() || (spec.HasChecksum() && !spec.Patience().Outlasts(&errcode.Error{Code: errcode.WebPage}, false)) {
		return false
	}
	mayMislead := isHTMLType(contentType) || isGenericType(contentType) || isDataType(contentType)
	return mayMislead && declaredKind(spec) != kindHTML && nameKind(spec.Destination.URL()) != kindHTML
}

// Judge decides what to do with the response to a download. Previous is nil if it has not been
// looked up. With Refuse, the error names the cause and the remedy.
func Judge(spec *request.Spec, response Content, previous *Previous) (Verdict, *errcode.Error) {
	hasDeclaredSize := spec.Size > 0 && spec.Size == response.Size
	if response.Listing == ListedAlike || hasDeclaredSize || !Applies(spec, response.Type) {
		return Accept, nil
	}
	if !isHTML(response.Head, isHTMLType(response.Type)) {
		return judgeText(spec, &response)
	}
	if isFolderIndex(spec.Source.URL(), &response) {
		return Refuse, errcode.Errorf(errcode.WebPage, "the URL names a folder, and the server sent its index page; "+
			"download the files in the folder with get -r, or end the URL with a slash to get the page")
	}
	reason := objection(spec, &response)
	if reason == "" && previous == nil {
		return NeedsPrevious, nil
	}
	if reason == "" && contradicts(previous, spec, &response) {
		reason = "the previous version was not HTML"
	}
	if reason == "" {
		return Accept, nil
	}
	return Refuse, errcode.Errorf(errcode.WebPage, "the server sent an HTML page, but %s; nothing was saved. "+
		"The link may have expired, or the server or a network's portal may need a login. If you want the page, give it a name that ends in .html, "+
		"or send the header 'Accept: text/html'", reason)
}

// Misnames reports whether a redirect offers the name of an unexpected web page for a download. Under a name
// such as login.html, [Judge] would accept the page.
func Misnames(source place.End, shown content.Response) bool {
	if !shown.Page() || content.AnswerName(shown, source.URL()) == "" || asksForFile(shown.ActualURL) {
		return false
	}
	spec := &request.Spec{Source: source}
	response := Content{Type: shown.ContentType(), Shown: shown}
	return Applies(spec, response.Type) && objection(spec, &response) != ""
}

// WasSaved reports whether a file that begins with head, and came with the given response, is a web page that [Judge]
// would refuse.
func WasSaved(spec *request.Spec, shown content.Response, head []byte) bool {
	response := Content{Type: shown.ContentType(), Head: Inflate(head), Size: shown.FileSize(), Shown: shown}
	verdict, _ := Judge(spec, response, &Previous{})
	return verdict == Refuse && isHTML(response.Head, shown.Page())
}

// objection returns why the download is not expected to be a web page, or "".
func objection(spec *request.Spec, response *Content) string {
	if declaredKind(spec) == kindBinary {
		return "the request declares another media type"
	}
	source := spec.Source.URL()
	// A server that offers a page as an attachment means it as a file, such as a table in HTML named report.xls.
	shownAsPage := isHTMLType(response.Type) && response.Shown.Header("Content-Disposition") == ""
	names := []string{path.Base(spec.Destination.URL()), place.FileName(source)}
	for _, name := range names {
		if k := nameKind(name); k == kindBinary || (k == kindText && shownAsPage && !asksForPage(source)) {
			return fmt.Sprintf("the name %q is not that of a web page", name)
		}
	}
	switch {
	case isHTMLType(response.Type) && response.Listing == ListedOtherwise:
		return "the folder lists a file of another size"
	case !shownAsPage:
		return ""
	case asksForFile(source):
		return "the URL is that of a file"
	case isDiverted(source, response.Shown.ActualURL, names):
		return "a redirect has led away from the file, to " + response.Shown.ActualURL
	}
	return ""
}

// contradicts reports whether the previous version shows that the download is no web page.
func contradicts(previous *Previous, spec *request.Spec, response *Content) bool {
	switch {
	case isHTML(previous.Head, true):
		return false
	case isBinary(previous.Head):
		return true
	case nameKind(place.FileName(spec.Source.URL())) == kindHTML:
		return false
	case previous.Exists:
		return len(previous.Head) > 0
	}
	return isHTMLType(response.Type) && previous.Type != "" && !isHTMLType(previous.Type)
}

// asksForPage reports whether a URL ends in the name of a web page, or in a slash.
func asksForPage(url string) bool {
	return nameKind(place.FileName(url)) == kindHTML || (strings.HasSuffix(url, "/") && !strings.Contains(url, "?"))
}

// fileParameters are parts of a query that ask for a file. Google Drive and Dropbox use the last two.
var fileParameters = []string{"format=pdf", "format=csv", "format=zip", "export=download", "dl=1"}

// asksForFile reports whether a URL is not that of a web page. Besides its extension, forms such as /pdf/2101.00001,
// /download.php?id=7 and /export?format=csv show that.
func asksForFile(url string) bool {
	if k := nameKind(place.FileName(url)); k != kindUnknown {
		return k != kindHTML
	}
	target, query, _ := strings.Cut(strings.ToLower(url), "?")
	folder, name := path.Split(target)
	stem, _, _ := strings.Cut(name, ".")
	hasParameter := func(parameter string) bool { return strings.Contains("&"+query+"&", "&"+parameter+"&") }
	isNumbered := strings.HasSuffix(folder, "/pdf/") && strings.IndexAny(name, "0123456789") == 0
	isScript := query != "" && (stem == "download" || stem == "pdf")
	return isNumbered || isScript || slices.ContainsFunc(fileParameters, hasParameter)
}

// kind is the kind of content that a name or a declared type indicates.
type kind int

const (
	kindUnknown kind = iota
	kindHTML
	// kindText is a format that may contain HTML. kindBinary is a format that never starts with
	// HTML.
	kindText
	kindBinary
)

// Extensions by kind. Any other extension is ignored, because the last segment of a page's URL may
// contain a dot, as in /users/j.doe and /abs/2301.07041.
const (
	htmlExtensions = " html htm xhtml xht shtml "
	textExtensions = " txt text log md rst xml sh bash ps1 bat py conf cfg ini out doc xls "
	// Archives, packages, images of disks, tables, models, scientific data, documents and media.
	binaryExtensions = " zip gz tgz bz2 tbz tbz2 xz txz zst lz4 lz lzma z 7z rar tar cab cpio" +
		" deb rpm apk aab ipa jar war whl egg gem crate nupkg msi msix exe dll dmg pkg appimage snap wasm" +
		" iso img qcow2 vmdk vdi vhd vhdx ova squashfs bin dat data dump bak sig asc gpg pem crt der p12 torrent" +
		" csv tsv json jsonl ndjson geojson yaml yml toml sql db sqlite sqlite3 duckdb mmdb mdb dbf parquet orc avro arrow feather" +
		" safetensors gguf ggml ckpt pt pth onnx tflite pb h5 keras npy npz pkl pickle joblib tfrecord model weights" +
		" nc nc4 cdf hdf hdf4 hdf5 he5 grib grib2 grb grb2 fits mat rds rdata dta sav shp gpkg kmz pbf las laz mbtiles" +
		" fasta fastq fa fq bam cram vcf bed dcm nii" +
		" pdf epub mobi docx xlsx pptx ppt odt ods odp rtf ics ttf otf woff woff2" +
		" jpg jpeg png gif webp avif heic tif tiff bmp ico psd" +
		" mp3 m4a aac flac ogg opus wav mp4 m4v mkv mov avi webm wmv mpg mpeg "
)

func nameKind(name string) kind {
	extension := " " + strings.ToLower(strings.TrimPrefix(path.Ext(name), ".")) + " "
	switch {
	case strings.Count(extension, " ") > 2:
	case strings.Contains(htmlExtensions, extension), strings.HasSuffix(name, ".html.gz"), strings.HasSuffix(name, ".html.bak"):
		return kindHTML
	case strings.Contains(textExtensions, extension):
		return kindText
	case strings.Contains(binaryExtensions, extension):
		return kindBinary
	}
	return kindUnknown
}

// declaredKind returns the kind that the Accept header indicates, or else the kind of the S3
// object's type. An Accept header that lists HTML among other types, as a browser's does, indicates
// nothing.
func declaredKind(spec *request.Spec) kind {
	for _, types := range [][]string{mediaTypes(spec.Source.Headers, "Accept"), mediaTypes(spec.ObjectHeaders, "Content-Type")} {
		switch {
		case len(types) == 0:
		case !slices.ContainsFunc(types, func(t string) bool { return !isHTMLType(t) }):
			return kindHTML
		case !slices.ContainsFunc(types, func(t string) bool { return isHTMLType(t) || t == "*/*" || t == "text/*" }):
			return kindBinary
		}
	}
	return kindUnknown
}

// mediaTypes returns the media types listed in the headers with the given name.
func mediaTypes(headers []place.Header, name string) []string {
	var types []string
	for _, h := range headers {
		if !strings.EqualFold(h.Name, name) {
			continue
		}
		for element := range strings.SplitSeq(h.Value, ",") {
			if t, _, _ := mime.ParseMediaType(element); t != "" {
				types = append(types, t)
			}
		}
	}
	return types
}

// mediaType returns a Content-Type without its parameters, in lower case.
func mediaType(contentType string) string {
	t, _, _ := strings.Cut(contentType, ";")
	return strings.ToLower(strings.TrimSpace(t))
}

func isHTMLType(contentType string) bool {
	return content.IsPage(contentType) || mediaType(contentType) == "application/xhtml+xml"
}

// isGenericType reports whether a Content-Type is missing, or is a type that servers use for any
// content.
func isGenericType(contentType string) bool {
	switch mediaType(contentType) {
	case "", "*/*", "text/plain", "application/octet-stream", "binary/octet-stream", "application/binary",
		"application/unknown", "unknown/unknown", "application/download", "application/x-download", "application/force-download":
		return true
	}
	return false
}
