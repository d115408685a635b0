package listfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
)

// A sheet name or a caption may say that the rows are not to be blacklisted, for example "white
// list" or "the following were removed". The reader rejects such files when it imports a blacklist.

var (
	trustWords = regexp.MustCompile(`(?i)白名单|(?:请勿|不要|不得|禁止)(?:拦截|拉黑)|white ?list|allow ?list|(?:^|\s)(?:white|allow)-list(?:$|\s)|\b(?:do not|don['’]t|never) (?:block|blacklist)\b`)
	// whiteListWords also matches the words for entries that were removed from a list.
	whiteListWords = regexp.MustCompile(trustWords.String() + `|[已被均](?:解除|移出|移除|撤销|删除|失效)|不再列入|(?:解除|移出|移除|撤销|豁免)名单|^(?:以下|下列).*(?:解除|移出|移除|撤销|豁免|失效)|no longer listed|delisted|following.*(?:cleared|removed|lifted|released|revoked|withdrawn)`)
	// introducesNextLines matches a comment that introduces the lines below it. Other comments may
	// mention a white list harmlessly.
	introducesNextLines = regexp.MustCompile(`(?i)^(?:以下|下列|下面|the following|following|below)|^(?:白名单|white[ -]?list|allow[ -]?list|do not block)(?:[:：]?$|\s*[(（]| (?:with|without|except|excluding)\b)`)
	// identifierPattern matches text that is an identifier rather than a caption, such as
	// whitelist.example.com.
	identifierPattern = regexp.MustCompile(`[A-Za-z0-9][@/_.][A-Za-z0-9]|^(?i:name)/`)
	// captionDate matches a date, time or version that stands apart from other words, as in 白名单 2026.12.30.
	captionDate = regexp.MustCompile(`(^|[^A-Za-z0-9@/_.-])[vV]?[0-9]{1,4}(?:[-/_.:][0-9]{1,4})+\.?($|[^A-Za-z0-9@/_.-])`)
	// harmlessPhrases matches the parts of a caption that do not describe the rows. These are mainly
	// exclusions, such as "without the white list". An exclusion ends with its clause.
	harmlessPhrases = regexp.MustCompile(`(?i)黑白名单|白名单另|[(（](?:不含|不包括|剔除|excluding|except|without)[^()（）]*[)）]` +
		`|[^\s,;:()，；：（）]*(?:除外|剔除)(?:$|[,;.)，；。）的])` +
		`|(?:不含|不包括|剔除|\b(?:excluding|except|without)\b)[:：]?(?:[^,;:()，；：（）的—–-]|\b-\b)*`)
	// noteLabel matches the label of a note, but not a word that begins like one, such as 注册.
	noteLabel = regexp.MustCompile(`^(?:注意事项|注[意释]?|备注|说明事项|说明)[0-9\s:：.、()（）]+`)
)

// maxCaptionWidth is the maximum width of a caption, counting a Chinese character as two. Longer
// text is treated as an explanation.
const maxCaptionWidth = 60

func fitsCaption(text string) bool {
	return (len(text)+utf8.RuneCountInString(text))/2 <= maxCaptionWidth
}

// announcesWhiteList reports whether a caption says that the rows must not be blacklisted.
func announcesWhiteList(caption string) bool {
	caption = withoutDates(caption)
	if !fitsCaption(caption) {
		return false
	}
	text := strings.TrimPrefix(caption, noteLabel.FindString(caption))
	if isNote := text != caption; isNote && !introducesNextLines.MatchString(text) {
		return false
	}
	return hasWhiteListWords(text) && !identifierPattern.MatchString(text)
}

// hasWhiteListWords reports whether a text mentions a white list other than to exclude it.
func hasWhiteListWords(text string) bool {
	return whiteListWords.MatchString(text) && whiteListWords.MatchString(harmlessPhrases.ReplaceAllString(text, " "))
}

// withoutDates removes the dates from a caption, because their dots and slashes look like an identifier's.
func withoutDates(caption string) string {
	for captionDate.MatchString(caption) { // two dates may share the space between them
		caption = captionDate.ReplaceAllString(caption, "$1$2")
	}
	return strings.TrimSpace(caption)
}

// Each text that whiteListWords matches has one of these parts. In JSON, an escape can stand for any of them.
var (
	whiteListParts        = []string{"white", "allow", "block", "blacklist", "no longer", "delisted", "following", `\u`}
	chineseWhiteListParts = []string{"白名单", "解除", "移出", "移除", "撤销", "删除", "失效", "豁免", "不再列入", "拦截", "拉黑"}
)

// mayBeWhiteList is a quick test that excludes nearly all lines before the slower announcesWhiteList.
func mayBeWhiteList(line string) bool {
	if len(line) >= 1024 {
		return false
	}
	text := strings.ToLower(norm.NFKC.String(line))
	isInText := func(part string) bool { return strings.Contains(text, part) }
	isASCII := utf8.RuneCountInString(text) == len(text)
	return slices.ContainsFunc(whiteListParts, isInText) || !isASCII && slices.ContainsFunc(chineseWhiteListParts, isInText)
}

// refuseWhiteListLine returns an error if a line of a plain list or JSON file marks itself or the
// lines below it as a white list.
func (r *RowReader) refuseWhiteListLine(lineNumber int, text string) error {
	r.watchCaptions(text)
	if err := r.refuseAllowedObject(lineNumber, text); err != nil {
		return err
	}
	if !r.isBlacklist || !mayBeWhiteList(text) {
		return nil
	}
	if isComment(text) {
		text = strings.TrimLeft(text, "#;/ ")
		if !introducesNextLines.MatchString(withoutDates(text)) {
			return nil
		}
	} else if text[0] == '{' {
		object, _ := r.decodeObject(text)
		text = ""
		for _, value := range object {
			if cell, _ := scalarText(value); cell != "" && text != "" {
				return nil // several values: the line is a record and not a caption
			} else if cell != "" {
				text = cell
			}
		}
	}
	return r.refuseWhiteList(lineNumber, text)
}

// ValidateRest consumes the rest of the file and returns the error that [RowReader.Next] would
// eventually return. It is faster than reading the rows. A caller that can read the file twice uses
// it to find errors before sending anything.
func (r *RowReader) ValidateRest() error {
	for r.sanctionsList == nil {
		var err error
		if r.format == FormatCSV {
			_, err = r.nextRow()
		} else {
			var l line
			if l, err = r.lines.next(); err == nil {
				err = r.refuseWhiteListLine(l.number, strings.TrimSpace(l.text))
			}
		}
		if isEOF(err) {
			break
		}
		if err != nil {
			return err
		}
	}
	for _, next := range r.laterSheets {
		if err := next.ValidateRest(); err != nil {
			return problem.Errorf("sheet %q: %w", next.lines.sheet, err)
		}
	}
	return nil
}

// refuseWhiteList returns an error if a caption marks the rows as a white list. line is 0 for
// captions above the table.
func (r *RowReader) refuseWhiteList(line int, captions ...string) error {
	if !r.isBlacklist || r.onlyRemoved && line <= 1 { // a later caption may apply to only some rows
		r.watchCaptions(captions...)
		return nil
	}
	for _, text := range captions {
		text = strings.Trim(normaliseRemark(text), ",;|\t ")
		if announcesWhiteList(text) && !r.explainsCaption(text) {
			return whiteListError(text, line)
		}
	}
	return nil
}

// explainsCaption reports whether a caption only mentions removed entries, in a file with a column of delisting
// dates. For JSON without column mappings, that column proves nothing: readKeys always adds it.
func (r *RowReader) explainsCaption(text string) bool {
	return r.hasField("delisted") && !r.isUnmappedJSON && !trustWords.MatchString(harmlessPhrases.ReplaceAllString(text, " "))
}

func whiteListError(caption string, line int) error {
	remedy := problem.Remedy("choose another sheet with --sheet NAME", "enter another sheet name under “Worksheet”")
	if line > 0 {
		return problem.Errorf("file: the text %q on line %d indicates that some rows must not be listed; remove that section, or %s", caption, line, remedy)
	}
	return problem.Errorf("file: the text %q indicates that some rows must not be listed; remove that section, or %s", caption, remedy)
}

// captionsIn returns the lines that consist of a single cell of prose.
func (r *RowReader) captionsIn(lines []string) (captions []string) {
	for _, text := range lines {
		if cells := Cells(text, r.lines.separator); countFilled(trimCells(cells)) == 1 && isRemarkOnly(cells) {
			captions = append(captions, text)
		}
	}
	return captions
}
