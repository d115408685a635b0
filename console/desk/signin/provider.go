package signin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/risknet/risknet/console/team"
)

// Provider is an OpenID Connect provider, as one client sees it.
type Provider struct {
	Issuer, ClientID, ClientSecret string
	RedirectURL                    string
	Scopes                         []string // besides openid
	PromptConsent                  bool
	GroupsClaim                    string
	Groups                         map[team.Role][]string
	HTTP                           *http.Client

	discovered atomic.Pointer[discovery]
	// The results of the last calls.
	isDiscoveryUp, isTokenEndpointDown atomic.Bool
}

// discovery is what follows from the provider's discovery document.
type discovery struct {
	*oidc.Provider
	// client remembers how the provider takes the client's secret. A new client would try both ways, and
	// report the error of the second, which can hide an invalid_grant.
	client     *oauth2.Config
	endSession string // may be empty
}

// IsUp reports whether the last probe has succeeded, and the token endpoint has answered its last call.
func (p *Provider) IsUp() bool { return p.isDiscoveryUp.Load() && !p.isTokenEndpointDown.Load() }

// Discover reads the provider's addresses, unless they are known. The desk starts without them, because
// programs need no provider.
func (p *Provider) Discover(ctx context.Context) error {
	if p.discovered.Load() != nil {
		return nil
	}
	return p.Probe(ctx)
}

// Probe returns nil if the provider serves its discovery document now.
func (p *Provider) Probe(ctx context.Context) error {
	found, err := oidc.NewProvider(oidc.ClientContext(ctx, p.HTTP), p.Issuer)
	if !errors.Is(err, context.Canceled) {
		p.isDiscoveryUp.Store(err == nil)
	}
	if err != nil {
		return err
	}
	var optional struct {
		EndSession string `json:"end_session_endpoint"`
	}
	_ = found.Claims(&optional)
	client := &oauth2.Config{
		ClientID: p.ClientID, ClientSecret: p.ClientSecret, RedirectURL: p.RedirectURL,
		Endpoint: found.Endpoint(),
		Scopes:   append([]string{oidc.ScopeOpenID}, p.Scopes...),
	}
	p.discovered.CompareAndSwap(nil, &discovery{found, client, optional.EndSession}) // keeps the cached keys
	return nil
}

// signInAddress asks for a new authentication in both ways of OpenID Connect Core, section 3.1.2.1, because
// some providers obey only one. max_age also obliges them to send auth_time.
func (p *Provider) signInAddress(a attempt) string {
	options := []oauth2.AuthCodeOption{oidc.Nonce(a.nonce), oauth2.S256ChallengeOption(a.verifier)}
	var prompts []string
	if !a.isRenewal {
		prompts = append(prompts, "login")
		options = append(options, oauth2.SetAuthURLParam("max_age", "0"))
	}
	if p.PromptConsent {
		prompts = append(prompts, "consent")
	}
	if len(prompts) > 0 {
		options = append(options, oauth2.SetAuthURLParam("prompt", strings.Join(prompts, " ")))
	}
	return p.discovered.Load().client.AuthCodeURL(a.state, options...)
}

// grant is what the provider has said about a person.
type grant struct {
	person                team.Person
	groups                []string
	idToken, refreshToken string
	// authAge is how long before the sign-in the provider had authenticated the person. It is zero without
	// hasAuthTime. Both ends are read from the provider's clock, so the desk's clock may differ.
	authAge     time.Duration
	hasAuthTime bool
}

var (
	errWrongNonce     = errors.New("the ID token is for another sign-in")
	errWrongSubject   = errors.New("the provider names no person, or another one")
	errGrantEnded     = errors.New("the provider has answered invalid_grant")
	errNoTokens       = errors.New("cannot get tokens")
	errNoRefreshToken = errors.New("the provider has given no refresh token")
)

// redeem exchanges the code of a sign-in.
func (p *Provider) redeem(ctx context.Context, code string, a attempt) (*grant, error) {
	ctx = oidc.ClientContext(context.WithoutCancel(ctx), p.HTTP) // a browser that leaves is no fault of the provider
	token, err := p.discovered.Load().client.Exchange(ctx, code, oauth2.VerifierOption(a.verifier))
	if err := p.noteTokenResult(err); err != nil {
		return nil, err
	}
	g := &grant{refreshToken: token.RefreshToken}
	g.idToken, _ = token.Extra("id_token").(string)
	id, claims, err := p.verify(ctx, g.idToken)
	if err != nil {
		return nil, err
	}
	if id.Nonce != a.nonce {
		return nil, errWrongNonce
	}
	if seconds, _ := claims["auth_time"].(float64); seconds > 0 {
		g.authAge = id.IssuedAt.Sub(time.Unix(int64(seconds), 0))
		g.hasAuthTime = true
	}
	g.person.ID = id.Subject
	if err := p.readRoles(ctx, g, token, claims); err != nil {
		return nil, err
	}
	g.person.Name = nameOf(claims)
	return g, nil
}

// refresh asks for the person's groups again.
func (p *Provider) refresh(ctx context.Context, g *grant) error {
	if g.refreshToken == "" {
		return errNoRefreshToken
	}
	ctx = oidc.ClientContext(ctx, p.HTTP)
	token, err := p.discovered.Load().client.TokenSource(ctx, &oauth2.Token{RefreshToken: g.refreshToken}).Token()
	if err := p.noteTokenResult(err); err != nil {
		return err
	}
	g.refreshToken = token.RefreshToken
	claims := map[string]any{"sub": g.person.ID}
	if idToken, _ := token.Extra("id_token").(string); idToken != "" { // optional after a refresh
		if _, claims, err = p.verify(ctx, idToken); err != nil {
			return err
		}
		g.idToken = idToken
	}
	return p.readRoles(ctx, g, token, claims)
}

// noteTokenResult records the result of a call of the token endpoint, and returns nil, errGrantEnded or
// errNoTokens. Only invalid_grant is about the person. All other errors are about the provider or the desk.
func (p *Provider) noteTokenResult(err error) error {
	refusal, isRefusal := errors.AsType[*oauth2.RetrieveError](err)
	hasGrantEnded := isRefusal && refusal.ErrorCode == "invalid_grant"
	p.isTokenEndpointDown.Store(err != nil && !hasGrantEnded)
	switch {
	case err == nil:
		return nil
	case hasGrantEnded:
		return errGrantEnded
	}
	return fmt.Errorf("%w: %w", errNoTokens, withoutBody(err))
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
