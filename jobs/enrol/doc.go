// Package enrol adds a node to a network: the hub's operator invites it, and the new node's operator joins with the
// token of the invitation.
//
// An invitation is a process on the machine of the hub's operator, which has the keys of the CA and of the hub. It
// listens, admits one node, and ends. So these keys are on no machine that runs a node, and no invitation outlives its
// process. It ends when a node has joined, when the operator refuses a node, after five wrong attempts, or when its
// time is over. Only this process knows the token's secret, so the token is worthless afterwards.
//
// The two sides speak TLS 1.3. The joiner knows the CA by its hash. It accepts only a certificate with the role
// "inviter", which no node has. Then both sides prove that they have the token's secret, with a MAC over a key of this
// connection. So the secret itself is never sent, and a proof works for no other connection. The joiner makes the
// node's TLS key and log key, which never leave its machine.
//
// A thief who uses a token in time can join in place of the node, if the operator accepts the thief's addresses and log
// key. He gets the token keys, but only for the invited institution, name and suffrage. The real joiner then finds that
// nobody listens. So treat a token like a password, compare the log key with the operator of the joining machine, and
// do not use --yes on an open network. Anybody without a token can occupy connections for ten seconds each, and can end
// the invitation with wrong attempts. The operator sees both.
//
// After a crash, invite the node again. With [Hub.Replace], the new invitation removes the record that the crashed
// attempt may have left. Comments in the code name the moments at which a crash has such an effect.
package enrol
