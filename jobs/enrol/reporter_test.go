package enrol

import (
	"crypto/tls"
	"testing"

	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

func TestJoinWritesReportingIDToConfig(t *testing.T) {
	idFromHub, idFromOperator := risk.ID{5}, risk.ID{6}
	for name, c := range map[string]struct {
		hubReporter  risk.ID
		changeConfig func(*config.Config)
		want         string
	}{
		"the hub knows the reporting id":                {idFromHub, nil, idFromHub.String()},
		"the hub does not know the reporting id":        {risk.ID{}, nil, ""},
		"the operator sets the reporting id":            {risk.ID{}, func(cfg *config.Config) { cfg.Reporter = idFromOperator.String() }, idFromOperator.String()},
		"the operator overrides the hub's reporting id": {idFromHub, func(cfg *config.Config) { cfg.Reporter = idFromOperator.String() }, idFromOperator.String()},
	} {
		t.Run(name, func(t *testing.T) {
			hub := openInvitation(t, nil)
			hub.registry.reporter = c.hubReporter
			o := hub.joinOptions()
			o.Tune = c.changeConfig
			files, err := Join(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			if cfg, err := config.Load(files.Config); err != nil || cfg.Reporter != c.want {
				t.Errorf("got reporter %q (error: %v), want %q", cfg.Reporter, err, c.want)
			}
		})
	}
}

// The reporting id is the pseudonym under which an institution reports. It must not be sent to a
// joining node that runs risknet's first release, because that release refuses messages with
// unknown fields.
func TestOlderJoinerGetsNoReportingID(t *testing.T) {
	hub := openInvitation(t, nil)
	hub.registry.reporter = risk.ID{5}
	olderTLS := inviterTLS(hub.invitation.Token().CA)
	olderTLS.NextProtos = nil
	conn, err := tls.Dial("tcp", hub.invitation.Token().Address, olderTLS)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	keys, err := newKeys()
	if err != nil {
		t.Fatal(err)
	}
	oldJoiner := &manualJoiner{joiner: &joiner{options: hub.joinOptions(), keys: keys, conn: conn}, t: t}
	if err := oldJoiner.exchangeProofs(); err != nil {
		t.Fatal(err)
	}
	oldJoiner.sendRequest(csrFor("n6"), nil)
	if err := expectStatus(oldJoiner.conn, statusApproved); err != nil {
		t.Fatal(err)
	}
	oldJoiner.send(&statusMessage{Word: statusReady})
	var reply admission
	if err := receiveOrError(oldJoiner.conn, &reply); err != nil || reply.Reporter != "" || len(reply.TokenKeys) == 0 {
		t.Errorf("got reporter %q (error: %v), want none", reply.Reporter, err)
	}
}
