package console

import (
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"strings"
)

const (
	// maxUploadBytes is the maximum size of an uploaded file. For comparison, two million phone
	// numbers with notes need about half that size.
	maxUploadBytes = 256 << 20
	// uploadPath is the page to which maxUploadBytes applies.
	uploadPath = "report"
)

// bodyLimit returns the maximum request size for a page, in bytes, including any file.
func bodyLimit(page string) int64 {
	switch page {
	case uploadPath:
		return maxUploadBytes + maxFormBytes
	case inspectionsPath:
		return maxInspectionsBytes + maxFormBytes
	}
	return 2 * maxFormBytes
}

// limitedBody is a request body whose Read returns an [http.MaxBytesError] once the limit is
// exceeded.
type limitedBody struct {
	io.ReadCloser
	remaining int64
}

func (b *limitedBody) Read(p []byte) (int, error) {
	if b.remaining < 0 {
		return 0, &http.MaxBytesError{}
	}
	n, err := b.ReadCloser.Read(p[:min(int64(len(p)), b.remaining+1)])
	if b.remaining -= int64(n); b.remaining < 0 {
		return n - 1, &http.MaxBytesError{}
	}
	return n, err
}

// discardBody drains the request, because browsers do not show a response until they have finished
// sending.
func discardBody(r *http.Request) {
	if b, ok := r.Body.(*limitedBody); ok {
		_, _ = io.Copy(io.Discard, b.ReadCloser)
	}
}

// readFormFile reads the file in the named form field into memory. The returned text is empty if
// no file was selected.
func (pc *pageContext) readFormFile(name string, limit int64) (text []byte, filename string, err error) {
	tooLarge := func() error {
		discardBody(pc.Request)
		if limit < 1<<20 {
			return newPageError("%s: the file exceeds this page's limit of %d KiB; choose a smaller file", name, limit>>10)
		}
		return newPageError("%s: the file exceeds this page's limit of %d MiB; split it or choose a smaller file", name, limit>>20)
	}
	if pc.ContentLength > limit+maxFormBytes {
		return nil, "", tooLarge()
	}
	if err := pc.ParseMultipartForm(limit + maxFormBytes); err != nil { // never spills to disk
		if _, isTooLarge := errors.AsType[*http.MaxBytesError](err); isTooLarge {
			return nil, "", tooLarge()
		}
		return nil, "", errUnreadableForm
	}
	file, header, err := pc.FormFile(name)
	if errors.Is(err, http.ErrMissingFile) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", errUnreadableForm
	}
	defer file.Close()
	if text, err = io.ReadAll(io.LimitReader(file, limit+1)); int64(len(text)) > limit {
		return nil, "", tooLarge()
	}
	return text, header.Filename, err
}

// upload is an uploaded file of identifiers, stored in a temporary file. Where possible, the file
// is unlinked while still open. This hides it from other processes and ensures that it is deleted
// when this process exits.
type upload struct {
	Name string
	file *os.File
	size int64
}

func newUpload(name string, content io.Reader) (*upload, error) {
	file, err := os.CreateTemp("", "risknet-*")
	if err != nil {
		return nil, newPageError("file: failed to create a temporary file for the upload: %w", err)
	}
	u := &upload{Name: name, file: file}
	_ = os.Remove(file.Name()) // fails on Windows; u.close tries again
	if u.size, err = io.Copy(file, content); err != nil {
		u.close()
		return nil, err
	}
	return u, nil
}

// open returns a new reader for the file. Several readers may be used concurrently.
func (u *upload) open() io.Reader { return io.NewSectionReader(u.file, 0, u.size) }

// close closes and removes the file. It is safe to call repeatedly and on nil.
func (u *upload) close() {
	if u != nil {
		_ = u.file.Close()
		_ = os.Remove(u.file.Name())
	}
}

// maxFormParts limits the number of fields and files in a form.
const maxFormParts = 200

// readUpload reads a multipart form. The upload is nil if no file was selected.
func readUpload(r *http.Request) (url.Values, *upload, error) {
	if r.ContentLength > maxUploadBytes+maxFormBytes {
		discardBody(r)
		return url.Values{}, nil, errFileTooLarge
	}
	parts, err := r.MultipartReader()
	if err != nil {
		return nil, nil, errUnreadableForm
	}
	values, file := url.Values{}, (*upload)(nil)
	for range maxFormParts {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			return values, file, nil
		}
		if err == nil {
			file, err = readPart(part, values, file)
		}
		if err != nil {
			file.close()
			discardBody(r)
			if _, isTooLarge := errors.AsType[*http.MaxBytesError](err); isTooLarge {
				err = errFileTooLarge
			}
			return values, nil, err
		}
	}
	file.close()
	return values, nil, errUnreadableForm
}

var errFileTooLarge = newPageError("file: the file is larger than %d MiB; split it, or use the command `risknet list import`, which accepts up to 4 GiB", maxUploadBytes>>20)

func readPart(part *multipart.Part, values url.Values, file *upload) (*upload, error) {
	if name := part.FileName(); name != "" {
		file.close()
		file, err := newUpload(name, io.LimitReader(part, maxUploadBytes+1))
		if err == nil && file.size > maxUploadBytes {
			err = errFileTooLarge
		}
		return file, err
	}
	text, err := io.ReadAll(io.LimitReader(part, maxFormBytes))
	if part.FormName() != "file" {
		values.Add(part.FormName(), strings.TrimSpace(string(text)))
	}
	return file, err
}
