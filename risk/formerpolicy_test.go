package risk

import "testing"

// activatePolicyWithDeny activates a copy of the active policy with a different deny threshold.
func (network *testNetwork) activatePolicyWithDeny(deny uint16) {
	network.t.Helper()
	p := network.policy()
	p.Version, p.Deny = p.Version+1, deny
	network.mustAccept(network.command(hub, 2, &SetPolicy{Policy: p}), nil)
}

func (network *testNetwork) policy() Policy {
	network.t.Helper()
	p, err := LoadPolicy(network.state)
	if err != nil {
		network.t.Fatal(err)
	}
	return *p
}

func (network *testNetwork) expectPolicy(version uint32, deny uint16) {
	network.t.Helper()
	if p := network.policy(); p.Version != version || p.Deny != deny {
		network.t.Errorf("got policy %d with deny %d, want %d with %d", p.Version, p.Deny, version, deny)
	}
}

func TestRollbackPolicyNeedsOneKey(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(firstProtocolWithFormerPolicy)
	builtIn := network.policy()
	network.mustRefuse(network.command(hub, 1, &RollbackPolicy{From: 0}), nil, NothingToDo)
	network.activatePolicyWithDeny(700)
	network.mustRefuse(network.command(hub, 1, &RollbackPolicy{From: 0}), nil, NothingToDo)
	network.mustAccept(network.command(hub, 1, &RollbackPolicy{From: 1}), nil)
	network.expectPolicy(2, builtIn.Deny)
	// The other fields must be unchanged. As a sample, compare the weight of copied reports.
	if active := network.policy(); active.Copied != builtIn.Copied {
		t.Errorf("got restored policy %+v, want %+v", active, builtIn)
	}
	network.mustRefuse(network.command(hub, 1, &RollbackPolicy{From: 1}), nil, NothingToDo) // sent by a second operator

	network.activatePolicyWithDeny(800)
	network.activatePolicyWithDeny(900)
	network.mustAccept(network.command(hub, 1, &RollbackPolicy{From: 4}), nil)
	network.expectPolicy(5, 800)
	if former, err := LoadFormerPolicy(network.state); err != nil || !former.RolledBack || former.Policy.Version != 4 {
		t.Errorf("the former policy is %+v, %v", former, err)
	}
	network.mustAccept(network.command(hub, 1, &RollbackPolicy{From: 5}), nil) // rolls back the rollback, which was a mistake
	network.expectPolicy(6, 900)
}

func TestPolicyBeforeProtocol8CannotBeRolledBack(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(firstProtocolWithFormerPolicy - 1)
	network.activatePolicyWithDeny(700)
	network.mustRefuse(network.command(hub, 1, &RollbackPolicy{From: 1}), nil, Malformed)
	network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: firstProtocolWithFormerPolicy}), nil)
	network.mustRefuse(network.command(hub, 1, &RollbackPolicy{From: 1}), nil, NotFound)
	network.activatePolicyWithDeny(800)
	network.mustAccept(network.command(hub, 1, &RollbackPolicy{From: 2}), nil)
	network.expectPolicy(3, 700)
}
