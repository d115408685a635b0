package listings

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/risknet/risknet/console/internal/web"
)

// upload is an uploaded file of identifiers, stored in a temporary file. Where possible, the file
// is unlinked while still open. This hides it from other processes and ensures that it is deleted
// when this process exits. It is encrypted with a key that is only in memory.
type upload struct {
	Name string
	file *os.File
	size int64
	key  cipher.Block
}

func newUpload(name string, content io.Reader) (*upload, error) {
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	key, err := aes.NewCipher(secret)
	if err != nil {
		return nil, err
	}
	file, err := os.CreateTemp("", "risknet-*")
	if err != nil {
		return nil, web.Errorf("file: failed to create a temporary file for the upload: %w", err)
	}
	u := &upload{Name: name, file: file, key: key}
	_ = os.Remove(file.Name()) // fails on Windows; u.close tries again
	if u.size, err = io.Copy(cipher.StreamWriter{S: u.keyStream(), W: file}, content); err != nil {
		u.close()
		return nil, err
	}
	return u, nil
}

// open returns a new reader for the file. Several readers may be used concurrently.
func (u *upload) open() io.Reader {
	return cipher.StreamReader{S: u.keyStream(), R: io.NewSectionReader(u.file, 0, u.size)}
}

// keyStream needs no IV, because each key is for one file that is written once.
func (u *upload) keyStream() cipher.Stream { return cipher.NewCTR(u.key, make([]byte, aes.BlockSize)) }

// close closes and removes the file. It is safe to call repeatedly and on nil.
func (u *upload) close() {
	if u != nil {
		_ = u.file.Close()
		_ = os.Remove(u.file.Name())
	}
}

// readUpload reads a multipart form. The upload is nil if no file was selected.
func readUpload(r *http.Request) (url.Values, *upload, error) {
	if r.ContentLength > web.MaxUploadBytes+web.MaxFormBytes {
		web.DiscardBody(r)
		return url.Values{}, nil, errFileTooLarge
	}
	parts, err := r.MultipartReader()
	if err != nil {
		return nil, nil, web.ErrUnreadableForm
	}
	values := url.Values{}
	var file *upload
	for range web.MaxFormParts {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			return values, file, nil
		}
		if err == nil {
			file, err = readPart(part, values, file)
		}
		if err != nil {
			file.close()
			web.DiscardBody(r)
			if _, isTooLarge := errors.AsType[*http.MaxBytesError](err); isTooLarge {
				err = errFileTooLarge
			}
			return values, nil, err
		}
	}
	file.close()
	return values, nil, web.ErrUnreadableForm
}

var errFileTooLarge = web.Errorf("file: the file is larger than %d MiB; split it, or use the command `risknet list import`, which accepts up to 4 GiB", web.MaxUploadBytes>>20)

func readPart(part *multipart.Part, values url.Values, file *upload) (*upload, error) {
	if name := part.FileName(); name != "" {
		file.close()
		file, err := newUpload(name, io.LimitReader(part, web.MaxUploadBytes+1))
		if err == nil && file.size > web.MaxUploadBytes {
			err = errFileTooLarge
		}
		return file, err
	}
	text, err := io.ReadAll(io.LimitReader(part, web.MaxFormBytes))
	if part.FormName() != "file" {
		values.Add(part.FormName(), strings.TrimSpace(string(text)))
	}
	return file, err
}
