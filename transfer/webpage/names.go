package webpage

import (
	"path"
	"strings"
	"unicode"

	"godwit/internal/lazyregexp"
)

// kind is the kind of content that a file name or declared type indicates. Higher values are less likely to be web
// pages.
type kind int

const (
	kindUnknown kind = iota
	kindHTML
	// kindText is a format that may contain HTML.
	kindText
	// kindData is a format that never starts with HTML, but may be text.
	kindData
	// kindBinary is a format that starts with binary data or "%PDF".
	kindBinary
)

// Extensions by kind. A page is unexpected under any extension but those of pages; see [lacksPageExtension]. The lists of
// file formats add the cases that need more certainty: a short message, and HTML that is not labeled as such. Do not add
// extensions to them that also occur at the end of names or domains, such as js or br.
const (
	htmlExtensions = " html htm xhtml xht shtml "
	// pageExtensions are the endings of server-side programs, domains and versions, which may or may not be pages.
	pageExtensions = " php php3 php4 php5 phtml asp aspx ashx axd jsp jspa jspx jsf cgi fcgi pl do action cfm mvc page en" +
		" com org net edu gov info io ai dev app uk de fr x final release "
	textExtensions = " txt text log md rst xml sh bash ps1 bat py conf cfg ini out doc xls "
	// One category per line: packages and disks, tables, models, scientific data (two lines), and documents.
	dataExtensions = " z cpio pkg vmdk bin dat data dump bak sig asc gpg pem crt der p12 torrent" +
		" csv tsv json jsonl ndjson geojson yaml yml toml sql db mdb dbf arff sas7bdat xpt" +
		" ckpt pt pth pb pkl pickle joblib model weights msgpack pdparams" +
		" cdf grib grib2 grb grb2 bufr fits mat rds rdata rda dta sav segy sgy mseed mtx edf bdf" +
		" fasta fastq fa fq fna faa vcf bed bedgraph gtf gff gff3 gbff mzml pdb cif mmcif sdf mol2" +
		" rtf ics ipynb gltf stl "
	// The extensions are grouped by category: archives, packages, disk images, tables, models, scientific data,
	// documents and media.
	binaryExtensions = " zip zipx gz tgz bgz bz2 tbz tbz2 xz txz zst zstd tzst lz4 lz lzma lzo 7z rar tar cab" +
		" deb udeb rpm ipk apk xapk aab aar ipa jar war whl egg conda gem crate nupkg vsix xpi crx" +
		" msi msix msixbundle msu appx exe dll dmg appimage flatpak snap wasm" +
		" iso img qcow2 vdi vhd vhdx ova squashfs sif wim" +
		" sqlite sqlite3 duckdb mmdb parquet geoparquet orc avro arrow feather" +
		" safetensors gguf ggml llamafile onnx tflite h5 keras npy npz tfrecord tfrecords mlmodel caffemodel nemo" +
		" nc nc4 hdf hdf4 hdf5 he5 h5ad h5mu loom nwb shp shx gpkg fgb kmz pbf las laz e57 mbtiles pmtiles jp2 ecw" +
		" bam bai cram crai bcf tbi sra 2bit bigwig bw bigbed fast5 pod5 dcm nii mgz mrc czi nd2 svs ndpi" +
		" pdf epub mobi docx xlsx pptx ppt odt ods odp ttf otf woff woff2" +
		" jpg jpeg png gif webp avif heic tif tiff bmp ico psd glb" +
		" mp3 m4a aac flac ogg opus wav mp4 m4v mkv mov avi webm wmv mpg mpeg "
)

// archivePart matches the parts of a split archive, such as a.7z.001, a.tar.gz.part-aa and a.z01. A number alone is
// not enough, because many DOIs end in one.
var archivePart = lazyregexp.New(`\.((7z|zip|rar|tar|t?gz|bz2|xz|zst|iso|img|gguf)[._-](part[._-]?)?([0-9]+|[a-z]{2})|[rz][0-9]{2})$`)

var (
	// anyExtension matches a name with an extension, but not a number such as 2301.07041v2.
	anyExtension = lazyregexp.New(`(?i)\.[0-9]?[a-z][a-z0-9_]{0,15}$`)
	// pageName matches versions such as 1.0.rc1, and variants of pages such as index.html.es.
	pageName = lazyregexp.New(`(?i)\.(v|rc|alpha|beta|dev|post)[0-9]+$|\.html?\.`)
	// pagePath matches the URLs of DOIs, wiki articles and user profiles.
	pagePath = lazyregexp.New(`(?i)(://[^/]+(/doi(/abs|/full)?)?/10\.[0-9]{4,9}/|/(wiki|u|users?|people|profiles?|authors?)/|/[@~])[^/]+$`)
)

// lacksPageExtension reports whether a name has an extension, and pages are not known to have it.
func lacksPageExtension(name string) bool {
	return anyExtension().MatchString(name) && !hasExtension(name, htmlExtensions+pageExtensions) && !pageName().MatchString(name)
}

func nameKind(name string) kind {
	switch {
	case hasExtension(name, htmlExtensions), strings.HasSuffix(name, ".html.gz"), strings.HasSuffix(name, ".html.bak"):
		return kindHTML
	case hasExtension(name, textExtensions):
		return kindText
	case hasExtension(name, dataExtensions):
		return kindData
	case hasExtension(name, binaryExtensions), archivePart().MatchString(strings.ToLower(path.Base(name))):
		return kindBinary
	}
	return kindUnknown
}

// HasFileExtension reports whether a name ends in the extension of a known file format.
func HasFileExtension(name string) bool { return nameKind(name) != kindUnknown }

// holdsAnyOutput reports whether users give name to arbitrary command output, because it has a generic extension such as
// .txt, or a random one from mktemp.
func holdsAnyOutput(name string) bool {
	isRandom := strings.HasPrefix(name, "tmp.") || strings.ContainsFunc(path.Ext(name), unicode.IsUpper)
	return hasExtension(name, " txt text log out bak tmp temp new old part ") || (isRandom && nameKind(name) == kindUnknown)
}

// hasExtension reports whether name's extension is in extensions, a list in which each entry is surrounded by spaces.
func hasExtension(name, extensions string) bool {
	extension := strings.ToLower(strings.TrimPrefix(path.Ext(name), "."))
	return !strings.Contains(extension, " ") && strings.Contains(extensions, " "+extension+" ")
}
