package console_test

import (
	"bytes"
	"mime/multipart"
	"strings"
	"testing"
)

// postFile posts a multipart form with one file. An empty file name means that no file is selected.
func (web *webClient) postFile(wantStatus int, page, file string, text []byte, fields ...string) string {
	web.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for i := 0; i < len(fields); i += 2 {
		if err := form.WriteField(fields[i], fields[i+1]); err != nil {
			web.t.Fatal(err)
		}
	}
	if file != "" {
		part, err := form.CreateFormFile("file", file)
		if err == nil {
			_, err = part.Write(text)
		}
		if err != nil {
			web.t.Fatal(err)
		}
	}
	if err := form.Close(); err != nil {
		web.t.Fatal(err)
	}
	response, err := web.client.Post(web.baseURL+page, form.FormDataContentType(), &body)
	return web.readBody(wantStatus, response, err)
}

// Each page reports its own limit and accepts files below it.
func TestTooLargeFilesAreRefusedWithLimit(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "inspections")
	fileOfSize := func(size int) []byte {
		return []byte("merchant,result\n" + strings.Repeat("0102/1,better\n", size/14))
	}
	wantTexts(t, web.postFile(400, "inspections", "a.csv", fileOfSize(9<<20)), "limit of 8 MiB")
	wantTexts(t, web.postFile(200, "inspections", "a.csv", append(fileOfSize(14), bytes.Repeat([]byte("\n"), 7<<20)...)), "&#34;better&#34; is not a result")
	wantTexts(t, web.postFile(400, "rules/edit", "a.yaml", fileOfSize(3<<20), "do", "check"), "limit of 256 KiB")
	wantTexts(t, web.postFile(400, "rules/edit", "a.yaml", fileOfSize(300<<10), "do", "check"), "limit of 256 KiB")
}
