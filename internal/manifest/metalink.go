package manifest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"godwit/internal/textfile"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// metalinkFile is a file in a Metalink document of version 4 (RFC 5854) or 3.
type metalinkFile struct {
	Name    string         `xml:"name,attr"`
	Size    int64          `xml:"size"`
	Hashes  []metalinkHash `xml:"hash"`
	Hashes3 []metalinkHash `xml:"verification>hash"`
	URLs    []metalinkURL  `xml:"url"`
	URLs3   []metalinkURL  `xml:"resources>url"`
	// Pieces holds the elements with hashes of individual chunks of the file.
	Pieces  []struct{} `xml:"pieces"`
	Pieces3 []struct{} `xml:"verification>pieces"`
}

type metalinkHash struct {
	Type  string `xml:"type,attr"`
	Value string `xml:",chardata"`
}

type metalinkURL struct {
	// Priority is used in Metalink version 4, where 1 is the most preferred. Preference is used in version 3, where 100
	// is the most preferred.
	Priority   int `xml:"priority,attr"`
	Preference int `xml:"preference,attr"`
	// Type is used only in Metalink version 3. It is "bittorrent" if the URL points to a torrent file.
	Type string `xml:"type,attr"`
	URL  string `xml:",chardata"`
}

// lowestPriority is the priority of a URL that declares none (RFC 5854, section 4.2.17).
const lowestPriority = 999999

// LooksLikeMetalink reports whether a file begins like a Metalink document.
func LooksLikeMetalink(saved []byte) bool {
	head := textfile.Normalize(saved[:min(len(saved), 8192)])
	return bytes.HasPrefix(bytes.TrimSpace(head), []byte("<")) && bytes.Contains(head, []byte("<metalink"))
}

func (b *builder) parseMetalink(text []byte) error {
	files, err := xmlEntries[metalinkFile](text, "file", "files>file")
	if err != nil {
		return fmt.Errorf("cannot parse Metalink: %w", err)
	}
	b.Metalink = true
	for i, f := range files {
		urls := f.bestURLs()
		if len(urls) == 0 {
			return fmt.Errorf("no HTTP or FTP URL for %q in the Metalink file", f.Name)
		}
		e := Entry{
			Line:    i + 1,
			URL:     urls[0],
			Mirrors: urls[1:],
			Size:    max(0, f.Size),
			Dest:    place.SafePath(f.Name, urls[0]),
		}
		if err := b.addHashes(&e, &f); err != nil {
			return locate(err, "file", i+1)
		}
		b.Entries = append(b.Entries, e)
	}
	if len(b.Entries) == 0 {
		return errors.New("no files in the Metalink document")
	}
	return nil
}

// bestURLs returns the file's URLs in order of preference, up to the mirror limit. FTP ranks below HTTP, which supports
// multiple connections and detects changed files. SFTP is omitted, because a document must not control where the user's
// SSH keys are used.
func (f *metalinkFile) bestURLs() []string {
	all := slices.Concat(f.URLs, f.URLs3)
	slices.SortStableFunc(all, func(a, b metalinkURL) int {
		return cmp.Or(cmp.Compare(cmp.Or(a.Priority, lowestPriority), cmp.Or(b.Priority, lowestPriority)), cmp.Compare(b.Preference, a.Preference))
	})
	var web, ftp []string
	for _, u := range all {
		url := strings.TrimSpace(u.URL)
		switch _, invalid := place.NormalizeRemote(url, "url"); {
		case u.Type == "bittorrent", invalid != nil && len(all) > 1:
		case isWeb(url):
			web = append(web, url)
		case onServer(url) && !place.SchemeOf(url).SSH:
			ftp = append(ftp, url)
		}
	}
	urls := slices.Concat(web, ftp)
	return urls[:min(len(urls), 1+request.MaxMirrors)]
}

// addHashes adds a file's hashes to its entry, and warns if none of them is usable.
func (b *builder) addHashes(e *Entry, f *metalinkFile) error {
	var unused []string
	for _, h := range slices.Concat(f.Hashes, f.Hashes3) {
		algorithm, _ := cutAlgorithm(splitWords(h.Type))
		if !isSupported(algorithm) {
			unused = append(unused, fmt.Sprintf("hash of type %.40q", h.Type))
			continue
		}
		digest := field{
			fieldName: fieldName{algorithm: algorithm},
			label:     h.Type,
			value:     strings.TrimSpace(h.Value),
			member:    true,
		}
		if err := b.addDigest(e, digest); err != nil {
			return err
		}
	}
	if len(e.Checksums) > 0 {
		return nil
	}
	for _, name := range unused {
		b.warn("%s is not checked: %v", name, errUnsupported)
	}
	if len(f.Pieces)+len(f.Pieces3) > 0 {
		b.warn("piece hashes are ignored: only whole-file hashes are checked")
	}
	return nil
}
