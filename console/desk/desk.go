package desk

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/desk/programs"
	"github.com/risknet/risknet/console/desk/signin"
	"github.com/risknet/risknet/console/desk/webhook"
	"github.com/risknet/risknet/console/merchants"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

// The content of the desk's folder.
const (
	trailFolder     = "trail"
	proposalsFolder = "proposals"
	tasksFolder     = "tasks"
	reportsFolder   = "reports"
	outboxFile      = "outbox.ndjson"
)

// Desk is a desk that can run once.
type Desk struct {
	Config Config
	Log    *slog.Logger
	// Now is the clock of sessions, proposals and the trail.
	Now func() time.Time
	// IsDemo marks the pages as practice data.
	IsDemo bool

	own       identity.Identity
	node      *client.Client
	team      *team.Team
	gate      *signin.Gate // nil without a port for people
	programs  *programs.Service
	merchants *merchants.File       // nil without a table
	webhook   *webhook.Poster       // nil without one
	nodeErr   atomic.Pointer[error] // from the last look at the node
}

const lockTimeout = 2 * time.Second

// Run serves the listeners until ctx is done.
func (d *Desk) Run(ctx context.Context, listeners Listeners) error {
	defer listeners.close()
	if err := d.openWebhook(); err != nil {
		return err
	}
	if err := d.dial(); err != nil {
		return err
	}
	defer d.node.Close()
	if err := d.verifyKey(ctx); err != nil {
		return err
	}
	lock, err := d.lockFolder()
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := d.openFolder(); err != nil {
		return err
	}
	if err := d.openMerchants(ctx); err != nil {
		return err
	}
	return d.serve(ctx, listeners)
}

func notMemberError(role string) error {
	return problem.Errorf("profile: has the role %s, but a desk is only for members, and other roles' keys must stay personal; use risknet console instead", role)
}

func (d *Desk) dial() error {
	profile, err := client.LoadProfile(d.Config.Profile)
	if err != nil {
		return err
	}
	config, err := profile.TLS()
	if err != nil {
		return err
	}
	if d.own, err = identity.FromCertificate(config.Certificates[0].Leaf); err != nil {
		return problem.Errorf("profile: its certificate was not issued by the network's CA; ask the hub to issue one for the desk")
	}
	if d.own.Role != identity.RoleMember {
		return notMemberError(d.own.Role)
	}
	profile.Outbox = filepath.Join(d.Config.Data, outboxFile)
	d.node, err = client.Dial(profile, "")
	return err
}

func (d *Desk) lockFolder() (*os.File, error) {
	if err := os.MkdirAll(filepath.Join(d.Config.Data, reportsFolder), 0o700); err != nil {
		return nil, problem.Errorf("data: %w; specify a directory that the desk can write to", err)
	}
	lock, err := durable.Lock(d.Config.Data, lockTimeout)
	if errors.Is(err, durable.ErrLocked) {
		return nil, problem.Errorf("data: another desk is using %s; stop it first", d.Config.Data)
	}
	return lock, err
}

func (d *Desk) openFolder() (err error) {
	d.team = &team.Team{Limits: d.Config.People.Limits, Now: d.Now}
	if d.team.Trail, err = trail.Open(filepath.Join(d.Config.Data, trailFolder), d.Now); err != nil {
		return err
	}
	d.programs = &programs.Service{
		Programs: d.Config.Programs.Allow, Own: d.own, HasOwnCA: d.Config.Programs.CA != "",
		Dir: filepath.Join(d.Config.Data, reportsFolder), Node: d.node, Trail: d.team.Trail, Log: d.Log,
	}
	if d.team.Tasks, err = team.OpenTasks(filepath.Join(d.Config.Data, tasksFolder), d.Now); err != nil {
		return err
	}
	d.team.Proposals, err = team.OpenProposals(filepath.Join(d.Config.Data, proposalsFolder), d.team.Trail, d.Now)
	return err
}
