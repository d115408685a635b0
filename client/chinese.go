package client

import (
	"cmp"

	"google.golang.org/grpc/codes"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ExitInChinese translates an "exit", the instructions for appealing against a listing. It replaces
// the English fields with Chinese. If the node sent no Chinese, it translates the texts of
// [risk.DefaultAppealInstructions]. Custom text is left unchanged.
func ExitInChinese(exit apiv1.AnswerExit) apiv1.AnswerExit {
	chinese := risk.AppealInstructions{How: exit.How, Papers: exit.Papers, Whom: exit.Whom}.Chinese()
	exit.How, exit.Papers, exit.Whom = cmp.Or(exit.HowZH, chinese.How), cmp.Or(exit.PapersZH, chinese.Papers), cmp.Or(exit.WhomZH, chinese.Whom)
	return exit
}

// RefusalInChinese explains a refusal in Chinese and suggests what to do.
func RefusalInChinese(name string) string {
	kind, err := risk.ParseRefusal(name)
	if err != nil {
		return name
	}
	return problem.Chinese(refusalHints[kind])
}

// CallInChinese explains a failed call in Chinese and suggests what to do.
func CallInChinese(err *CallError) string {
	if explanation := err.Chinese(); explanation != "" {
		return explanation
	}
	return problem.Chinese(explainCode(err.Status.Code()))
}

// explainCode returns the meaning of a status code, for an error that has no Chinese text of its own.
func explainCode(code codes.Code) error {
	switch code {
	case codes.Unavailable:
		return problem.Errorf("the node cannot answer now; %s", checkNodeOrAskAnother)
	case codes.PermissionDenied, codes.Unauthenticated:
		return problem.Errorf("this institution or certificate may not do this; %s", useAnotherProfile)
	case codes.InvalidArgument, codes.OutOfRange:
		return problem.Errorf("a field of the request is wrong; correct the field that is named")
	case codes.NotFound:
		return problem.Errorf("what you asked for was not found")
	case codes.AlreadyExists:
		return problem.Errorf("a colleague is handling this or has done so; ask them first")
	case codes.ResourceExhausted:
		return problem.Errorf("a limit of the node is reached; try again later")
	case codes.FailedPrecondition:
		return problem.Errorf("this cannot be done in the current state")
	}
	return problem.Errorf("the node returned an error")
}

// Chinese messages for profile errors.
const (
	CertificateEndedInChinese = identity.CertificateEndedInChinese
	OtherNetworkInChinese     = "该地址不是本网络的节点：请更正地址，或改用对应网络的配置文件（--profile）"
)
