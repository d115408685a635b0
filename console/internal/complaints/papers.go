package complaints

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk/mask"
)

const (
	// maxPapersSize limits the total size of the files in a form, in bytes. The files are hashed,
	// never stored.
	maxPapersSize = 1 << 30
	// maxPaperCount limits the number of files in a form.
	maxPaperCount = 20
)

// paperFormField carries a paper's name and hash over to the next form, so that the user need not
// select the file again. JSON is the value of the hidden field.
type paperFormField struct {
	client.DocumentInfo
	JSON string
}

func toHiddenPapers(papers []client.DocumentInfo) (hidden []paperFormField) {
	for _, p := range papers {
		text, _ := json.Marshal(p) // cannot fail, because all fields are strings
		hidden = append(hidden, paperFormField{p, string(text)})
	}
	return hidden
}

// parseHiddenPapers parses the papers in the hidden fields of a form.
func parseHiddenPapers(form url.Values) (papers []client.DocumentInfo, err error) {
	for _, text := range form["kept"] {
		p := client.DocumentInfo{}
		if json.Unmarshal([]byte(text), &p) != nil || p.Name == "" {
			return nil, web.ErrUnreadableForm
		}
		papers = append(papers, p)
	}
	if len(papers) > maxPaperCount {
		return nil, web.Errorf("paper: %d files are attached; at most %d are allowed", len(papers), maxPaperCount)
	}
	return papers, nil
}

// readFormWithAttachments reads a multipart form. It hashes the attached files and discards their
// content.
func readFormWithAttachments(pc *web.Page) (form url.Values, err error) {
	pc.Body = http.MaxBytesReader(pc.Out, pc.Body, maxPapersSize)
	parts, err := pc.MultipartReader()
	if err != nil {
		return nil, web.ErrUnreadableForm
	}
	form = url.Values{}
	for range web.MaxFormParts {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			papers, _ := parseHiddenPapers(form) // the handler reports this error
			for i, paper := range papers {
				pc.KeepFile("kept", form["kept"][i], paper.Name)
			}
			return form, nil
		}
		if err != nil {
			return form, explainPapersError(err)
		}
		if part.FormName() != "paper" {
			text, err := io.ReadAll(io.LimitReader(part, web.MaxFormBytes))
			if err != nil {
				return form, explainPapersError(err)
			}
			form.Add(part.FormName(), strings.TrimSpace(string(text)))
			continue
		}
		if part.FileName() == "" {
			continue // no file was chosen
		}
		paper, err := complaints.NewDocumentInfo(cleanFileName(part.FileName()), part)
		if err != nil {
			return form, explainPapersError(err)
		}
		form.Add("kept", toHiddenPapers([]client.DocumentInfo{paper})[0].JSON) // read by parseHiddenPapers
	}
	return form, web.ErrUnreadableForm
}

func explainPapersError(err error) error {
	if _, isTooLarge := errors.AsType[*http.MaxBytesError](err); isTooLarge {
		return web.Errorf("paper: the files exceed %d MiB in total; choose fewer files", maxPapersSize>>20)
	}
	return web.ErrUnreadableForm
}

// cleanFileName strips the directory, which some browsers send, and truncates long names.
func cleanFileName(name string) string {
	name = path.Base(strings.ReplaceAll(strings.ToValidUTF8(name, "?"), `\`, "/"))
	for len(name) > 200 {
		_, size := utf8.DecodeLastRuneInString(name)
		name = name[:len(name)-size]
	}
	return name
}

// readNoteAndAttachments reads the note and the papers of a form. It masks personal numbers, such
// as phone numbers, in the note and the file names, so that the preview matches what will be sent.
func readNoteAndAttachments(form url.Values) (message client.ComplaintContent, err error) {
	message.Text = strings.ReplaceAll(strings.TrimSpace(form.Get("note")), "\r\n", "\n")
	message.Text = mask.Text(message.Text)
	message.Papers, err = parseHiddenPapers(form)
	for i := range message.Papers {
		message.Papers[i].Name = mask.Text(message.Papers[i].Name)
	}
	return message, err
}
