package manifest

import (
	"cmp"
	"net/url"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxPages is the maximum number of pages in a list.
const maxPages = 10_000

// Page is a response that contains a list or a part of it.
type Page struct {
	Text []byte
	// URL is the final URL after redirects. NextLink is the target of a Link header with the relation "next", or "".
	URL, NextLink string
}

// ReadPages fetches the list at the URL first, and returns the text of all its pages, at most limit bytes. A page leads to
// the next with a Link header, or with a URL or token in its JSON. If it only says that there is more, ReadPages fails.
//
// Further pages are always on a web server, but it may be another one, to which fetch must not send credentials.
func ReadPages(first string, limit int, fetch func(url string) (Page, error)) (pages [][]byte, _ error) {
	seen := map[string]bool{}
	size := 0
	for at := first; at != ""; {
		if seen[at] || len(pages) == maxPages {
			return nil, incomplete("its pages do not end")
		}
		seen[at] = true
		page, err := fetch(at)
		if err != nil {
			return nil, err
		}
		size += len(page.Text)
		if size > limit {
			return nil, errcode.Errorf(errcode.TooLarge, "list is larger than %d MiB", limit>>20)
		}
		pages = append(pages, page.Text)
		text, _ := decode(page.Text, int64(limit)) // errors are reported when the page is parsed
		if at, err = page.next(pagingOf(text), at, len(pages) == 1); err != nil {
			return nil, err
		}
	}
	return pages, nil
}

func incomplete(why string) error {
	return errcode.Errorf(errcode.ListFailed, "cannot read the whole list: %s; request more entries per page, or save each page and pass the files", why)
}

// next returns the URL of the page after this one, which was requested as asked, or "" if this is the last page.
func (page Page) next(p *paging, asked string, isFirst bool) (string, error) {
	link := cmp.Or(page.NextLink, p.nextURL(), p.nextQuery(asked))
	switch {
	case link == "" && p.hasMore(isFirst):
		return "", incomplete("it has more entries, but no URL for them")
	case link == "", p.isPastEnd():
		return "", nil
	}
	base, _ := url.Parse(page.URL)
	target, err := cmp.Or(base, &url.URL{}).Parse(link)
	if err != nil || !isWeb(target.String()) {
		return "", incomplete("the link to its next page is not an HTTP URL")
	}
	if isWeb(page.URL) && place.SchemeOf(page.URL).TLS { // a server behind a proxy often writes links without TLS
		target.Scheme = base.Scheme
	}
	return target.String(), nil
}
