package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/oauth2-proxy/mockoidc"
)

// startProvider starts an identity provider. Close its Server to stop it.
func startProvider() (*mockoidc.MockOIDC, error) {
	provider, err := mockoidc.NewServer(nil)
	if err != nil {
		return nil, err
	}
	provider.ClientID, provider.ClientSecret = deskClientID, deskClientSecret
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	return provider, provider.Start(listener, nil)
}

// visitor is a person's browser or a program at a desk.
type visitor struct {
	ctx    context.Context
	client *http.Client
	root   string // the URL below which its pages or methods lie
}

// newVisitor returns a visitor that trusts the CA of the network in dir.
func newVisitor(ctx context.Context, dir, root string, certificates ...tls.Certificate) (*visitor, error) {
	ca, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: certificates}
	config.RootCAs.AppendCertsFromPEM(ca)
	jar, err := cookiejar.New(nil)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
	return &visitor{ctx, &http.Client{Transport: transport, Jar: jar}, root}, nil
}

// signIn returns the browser of a person in one group.
func signIn(ctx context.Context, dir, address string, provider *mockoidc.MockOIDC, name, group string) (*visitor, error) {
	browser, err := newVisitor(ctx, dir, "https://"+address+"/desk/")
	if err != nil {
		return nil, err
	}
	provider.QueueUser(&mockoidc.MockUser{Subject: "id-of-" + name, PreferredUsername: name, Groups: []string{group}})
	_, err = browser.get("proposals")
	return browser, err
}

// openConsole returns a browser that has followed the link that a console printed.
func openConsole(ctx context.Context, dir, link string) (*visitor, error) {
	root, secret, _ := strings.Cut(link, "open/")
	browser, err := newVisitor(ctx, dir, root)
	if err != nil {
		return nil, err
	}
	_, err = browser.get("open/" + secret)
	return browser, err
}

// connectProgram returns the program that the desk's settings allow.
func connectProgram(ctx context.Context, dir, address string) (*visitor, error) {
	files := filepath.Join(dir, "profiles", deskProgram)
	certificate, err := tls.LoadX509KeyPair(filepath.Join(files, "tls.pem"), filepath.Join(files, "tls.key"))
	if err != nil {
		return nil, err
	}
	return newVisitor(ctx, dir, "https://"+address+"/risknet.v1.Desk/", certificate)
}

// page is a response of the desk.
type page struct {
	status int
	path   string // below the visitor's root, after redirects
	body   string
}

// find returns the first group of a pattern.
func (p page) find(pattern string) (string, error) {
	match := regexp.MustCompile(pattern).FindStringSubmatch(p.body)
	if match == nil {
		return "", fmt.Errorf("%s has no match of %s:\n%s", p.path, pattern, p.body)
	}
	return html.UnescapeString(match[1]), nil
}

// send also returns the page if its status is an error.
func (v *visitor) send(method, path, contentType, body string) (page, error) {
	request, err := http.NewRequestWithContext(v.ctx, method, v.root+path, strings.NewReader(body))
	if err != nil {
		return page{}, err
	}
	request.Header.Set("Content-Type", contentType)
	response, err := v.client.Do(request)
	if err != nil {
		return page{}, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = errors.Join(err, fmt.Errorf("%s %s: %s:\n%s", method, path, response.Status, text))
	}
	return page{response.StatusCode, strings.TrimPrefix(response.Request.URL.String(), v.root), string(text)}, err
}

func (v *visitor) get(path string) (page, error) { return v.send(http.MethodGet, path, "", "") }

func (v *visitor) post(path string, form url.Values) (page, error) {
	return v.send(http.MethodPost, path, "application/x-www-form-urlencoded", form.Encode())
}

// call calls a method of the port for programs.
func (v *visitor) call(method, request string) (page, error) {
	return v.send(http.MethodPost, method, "application/json", request)
}

// release reads a proposal, and releases what its page shows.
func (v *visitor) release(proposal string) error {
	shown, err := v.get(proposal)
	if err != nil {
		return err
	}
	digest, err := shown.find(`name="seen" value="(\w+)"`)
	if err != nil {
		return err
	}
	_, err = v.post(proposal+"/release", url.Values{"seen": {digest}})
	return err
}
