package console

import (
	"net/url"
	"strconv"

	"github.com/risknet/risknet/client"
)

// pager splits a long table into pages.
type pager struct {
	Page, PageCount int
	NextPageURL     string // empty on the last page
	PreviousPageURL string // empty on the first page
	from, to        int    // slice bounds of the rows on this page
	totalRows       int
}

// newPager returns a pager for the page number in the request URL.
func (pc *pageContext) newPager(path string, totalRows, pageSize int) (pager, error) {
	query := url.Values{}
	for name, values := range pc.URL.Query() {
		query[name] = values
	}
	query.Del("open") // the expanded row exists only on the current page
	p := pager{Page: 1, PageCount: max(1, (totalRows+pageSize-1)/pageSize), totalRows: totalRows}
	if text := query.Get("page"); text != "" {
		number, err := strconv.Atoi(text)
		if err != nil || number < 1 || number > p.PageCount {
			return p, newPageError("page: there are pages 1 to %d", p.PageCount)
		}
		p.Page = number
	}
	p.from, p.to = (p.Page-1)*pageSize, min(p.Page*pageSize, totalRows)
	link := func(page int) string {
		if page < 1 || page > p.PageCount {
			return ""
		}
		query.Set("page", strconv.Itoa(page))
		return pageURL(path, query)
	}
	p.PreviousPageURL, p.NextPageURL = link(p.Page-1), link(p.Page+1)
	return p, nil
}

func isNumber(text string) bool {
	_, err := strconv.ParseUint(text, 10, 64)
	return err == nil
}

// refusalText translates the reason why the network refused a command.
func (l locale) refusalText(name string) string {
	if l.chinese {
		return client.RefusalInChinese(name)
	}
	return l.termLabel(name)
}
