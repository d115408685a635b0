package explain

import "github.com/risknet/risknet/risk"

// DepartureWarning warns that a partner institution has been suspended or has left the network. Such a
// partner may never answer a fraud warning or a request to withhold a payment. The stage is
// "suspended" or "exited".
func DepartureWarning(partner, stage string) Text {
	if stage == risk.StageExited.String() {
		return Textf("%s has left the network, and might not answer holds and warnings; phone that institution or the hub", "%s 已退出网络，可能不再答复止付请求和风险交易通知；请致电该机构或清算机构", partner)
	}
	return Textf("the hub has suspended %s, which might not answer holds and warnings; phone that institution or the hub", "%s 已被清算机构暂停，可能不再答复止付请求和风险交易通知；请致电该机构或清算机构", partner)
}
