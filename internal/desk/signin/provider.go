package signin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/risknet/risknet/internal/desk/team"
)

// Provider is an OpenID Connect provider, as one client sees it.
type Provider struct {
	Issuer, ClientID, ClientSecret string
	Scopes                         []string // besides openid
	GroupsClaim                    string
	Groups                         map[team.Role][]string
	HTTP                           *http.Client

	discovered atomic.Pointer[oidc.Provider]
}

// Discover reads the provider's addresses, unless they are known. The desk starts without them, because
// programs need no provider.
func (p *Provider) Discover(ctx context.Context) error {
	if p.discovered.Load() != nil {
		return nil
	}
	return p.Probe(ctx)
}

// Probe returns nil if the provider answers now.
func (p *Provider) Probe(ctx context.Context) error {
	found, err := oidc.NewProvider(oidc.ClientContext(ctx, p.HTTP), p.Issuer)
	if err == nil {
		p.discovered.CompareAndSwap(nil, found) // keeps the cached keys
	}
	return err
}

// metadata is the part of the discovery document that the library does not read.
type metadata struct {
	EndSession string `json:"end_session_endpoint"`
}

func (p *Provider) metadata() (m metadata) {
	_ = p.discovered.Load().Claims(&m) // all of it is optional
	return m
}

func (p *Provider) client(redirectURL string) *oauth2.Config {
	return &oauth2.Config{
		ClientID: p.ClientID, ClientSecret: p.ClientSecret, RedirectURL: redirectURL,
		Endpoint: p.discovered.Load().Endpoint(),
		Scopes:   append([]string{oidc.ScopeOpenID}, p.Scopes...),
	}
}

// grant is what the provider has said about a person.
type grant struct {
	person                team.Person
	groups                []string
	idToken, refreshToken string
}

var (
	errWrongNonce   = errors.New("the ID token is for another sign-in")
	errWrongSubject = errors.New("the provider names no person, or another one")
	errGrantEnded   = errors.New("the provider wants a new sign-in")
)

// redeem exchanges the code of a sign-in.
func (p *Provider) redeem(ctx context.Context, redirectURL, code, verifier, nonce string) (*grant, error) {
	ctx = oidc.ClientContext(ctx, p.HTTP)
	token, err := p.client(redirectURL).Exchange(ctx, code, oauth2.VerifierOption(verifier))
	if err != nil {
		return nil, withoutBody(err)
	}
	g := &grant{refreshToken: token.RefreshToken}
	g.idToken, _ = token.Extra("id_token").(string)
	id, claims, err := p.verify(ctx, g.idToken)
	if err != nil {
		return nil, err
	}
	if id.Nonce != nonce {
		return nil, errWrongNonce
	}
	g.person.ID = id.Subject
	if err := p.readRoles(ctx, g, token, claims); err != nil {
		return nil, err
	}
	g.person.Name = nameOf(claims)
	return g, nil
}

// refresh asks for the person's groups again. It returns errGrantEnded if the provider refuses.
func (p *Provider) refresh(ctx context.Context, g *grant) error {
	if g.refreshToken == "" {
		return errGrantEnded
	}
	ctx = oidc.ClientContext(ctx, p.HTTP)
	token, err := p.client("").TokenSource(ctx, &oauth2.Token{RefreshToken: g.refreshToken}).Token()
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refusal.Response.StatusCode < http.StatusInternalServerError {
		return errGrantEnded
	}
	if err != nil {
		return withoutBody(err)
	}
	g.refreshToken = token.RefreshToken
	claims := map[string]any{"sub": g.person.ID}
	if idToken, _ := token.Extra("id_token").(string); idToken != "" { // optional after a refresh
		if _, claims, err = p.verify(ctx, idToken); err != nil {
			return errGrantEnded
		}
		g.idToken = idToken
	}
	return p.readRoles(ctx, g, token, claims)
}

// withoutBody keeps a provider's answer out of the log, because some repeat the client's secret.
func withoutBody(err error) error {
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return fmt.Errorf("the token endpoint answered %s %.40q", refusal.Response.Status, refusal.ErrorCode)
	}
	return err
}

func (p *Provider) verify(ctx context.Context, idToken string) (id *oidc.IDToken, claims map[string]any, err error) {
	id, err = p.discovered.Load().Verifier(&oidc.Config{ClientID: p.ClientID}).Verify(ctx, idToken)
	if err == nil {
		err = id.Claims(&claims)
	}
	return id, claims, err
}

// readRoles takes the groups from the claims of the ID token, or else from the UserInfo endpoint.
func (p *Provider) readRoles(ctx context.Context, g *grant, token *oauth2.Token, claims map[string]any) error {
	if provider := p.discovered.Load(); claims[p.GroupsClaim] == nil && provider.UserInfoEndpoint() != "" {
		info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
		if err != nil {
			return err
		}
		if err := info.Claims(&claims); err != nil {
			return err
		}
	}
	if g.person.ID == "" || claims["sub"] != g.person.ID {
		return errWrongSubject
	}
	g.groups, g.person.Roles = textsOf(claims[p.GroupsClaim]), nil
	for _, role := range []team.Role{team.Viewer, team.Officer, team.Approver} {
		if slices.ContainsFunc(p.Groups[role], func(group string) bool { return slices.Contains(g.groups, group) }) {
			g.person.Roles = append(g.person.Roles, role)
		}
	}
	return nil
}

// textsOf reads a list of texts. Some providers send a single group without a list.
func textsOf(claim any) (texts []string) {
	values, isList := claim.([]any)
	if !isList {
		values = []any{claim}
	}
	for _, value := range values {
		if text, isText := value.(string); isText {
			texts = append(texts, text)
		}
	}
	return texts
}

// maxNameBytes lets the names of two persons fit into what a node stores with an exception.
const maxNameBytes = 60

// nameOf adds the user name, because two colleagues can have the same name.
func nameOf(claims map[string]any) string {
	text := func(claim string) string {
		value, _ := claims[claim].(string)
		return strings.Join(strings.FieldsFunc(value, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
	}
	name, user := text("name"), text("preferred_username")
	if both := name + " (" + user + ")"; name != "" && user != "" && name != user && len(both) <= maxNameBytes {
		return both
	}
	name = cmp.Or(user, name, text("sub"))
	return strings.ToValidUTF8(name[:min(len(name), maxNameBytes)], "")
}
