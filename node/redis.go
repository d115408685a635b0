package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
)

// serveRedis answers Redis clients until the context ends. It does nothing if no Redis address is
// configured.
func (n *Node) serveRedis(ctx context.Context) error {
	if n.listeners.redis == nil {
		return nil
	}
	open := n.listeners.redis
	if !n.cfg.Redis.Plain {
		open = identity.NewTLSListener(open, n.creds.ServerTLS(redisListener))
	}
	if err := n.newRedis().Serve(ctx, open); err != nil {
		return fmt.Errorf("redis: %w", err)
	}
	return nil
}

func (n *Node) newRedis() *serving.Redis {
	return serving.NewRedis(n.features.checkService(), serving.RedisConfig{
		CallerOf: n.redisCaller,
		MayAsk: func(conn net.Conn) error {
			if n.cfg.Redis.Plain {
				return nil // any program on this machine may ask: see RedisConfig
			}
			return n.access.mayUse(n.redisCaller(conn), doorRedis)
		},
		Info: func() serving.Info {
			age, _ := n.checker.AnswerAge()
			return serving.Info{Name: n.cfg.Name, Ready: n.readyForPayments() == nil, Size: n.Head().Size,
				Age: min(age, neverConfirmedAge), Listings: n.store.Count()}
		}})
}

func (n *Node) redisCaller(conn net.Conn) identity.Identity {
	if n.cfg.Redis.Plain {
		return n.creds.Identity
	}
	if conn, ok := conn.(*tls.Conn); ok {
		return n.creds.Caller(conn.ConnectionState())
	}
	return identity.Identity{}
}

// listedTokenCacheSize returns the value for check.Config.Members. Only the Redis port queries membership.
func listedTokenCacheSize(cfg *config.Config) int {
	if cfg.Listen.Redis == "" {
		return 0
	}
	return serving.ListedTokenCacheSize
}
