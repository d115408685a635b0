package client

import (
	"cmp"

	"google.golang.org/grpc/codes"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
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

var refusalsInChinese = map[risk.Refusal]string{
	risk.Malformed:     "命令格式不符合网络当前的协议，请使用与网络版本一致的 risknet",
	risk.UnknownKey:    "网络不认识该签名密钥，请先登记密钥",
	risk.BadSignature:  "签名缺失或验证不通过，请检查配置文件中的签名密钥",
	risk.WrongNetwork:  "该命令是为另一个网络签名的，请检查配置文件",
	risk.KeyRetired:    "该签名密钥已停用，请使用在用的密钥",
	risk.TooNew:        "本机时钟快于网络时钟，请校准时间",
	risk.TooOld:        "命令送达过晚，请重新执行",
	risk.BadLifetime:   "命令的有效期不正确，请校准本机时间后重新执行",
	risk.NotPermitted:  "本机构的角色或准入阶段无权执行此操作，或该名单记录属于其他机构",
	risk.NeedsCosigner: "该操作需要更多清算机构密钥共同签名",
	risk.AlreadyExists: "已经存在，无需重复提交",
	risk.NotFound:      "未找到所指的记录",
	risk.Ended:         "该名单记录已经终止，不能恢复",
	risk.BadField:      "有字段的值不被允许，请更正所指出的字段",
	risk.BadExpiry:     "到期时间缺失、已过，或超过该类型允许的最长期限（见 list lives）",
	risk.EpochClosed:   "令牌密钥已更换，请重新执行导入",
	risk.TooMany:       "已达到网络规定的上限",
	risk.BodyMismatch:  "记录内容与签名时不一致，请重新执行",
	risk.Unsupported:   "网络当前的协议版本尚不支持该命令，请等待所有节点升级",
	risk.NothingToDo:   "没有需要变更的内容",
	risk.Cleared:       "该条目已因误报撤销；如需重新报送，请单独导入该条，并提供新的案件编号或新的发生日期（--reference、--occurred-to）",
}

// RefusalInChinese explains a refusal in Chinese and suggests what to do.
func RefusalInChinese(name string) string {
	kind, err := risk.ParseRefusal(name)
	if err != nil {
		return name
	}
	return refusalsInChinese[kind]
}

// CallInChinese explains a failed call in Chinese and suggests what to do.
func CallInChinese(err *CallError) string {
	if explanation := err.Chinese(); explanation != "" {
		return explanation
	}
	switch err.Status.Code() {
	case codes.Unavailable:
		return "节点暂时无法应答：请确认节点正在运行，或用 --endpoint 指定其他节点"
	case codes.DeadlineExceeded:
		return "节点未在规定时间内应答：请重试，或用 --endpoint 指定其他节点"
	case codes.PermissionDenied, codes.Unauthenticated:
		return "该机构或证书无权执行此操作：请更换配置文件（--profile）"
	case codes.InvalidArgument, codes.OutOfRange:
		return "请求中有字段不符合要求：请更正所指出的字段"
	case codes.NotFound:
		return "未找到所查询的内容"
	case codes.AlreadyExists:
		return "同事已在处理或已有处理结果：请先与其确认"
	case codes.ResourceExhausted:
		return "已达到节点的上限：请稍后重试"
	case codes.FailedPrecondition:
		return "当前状态下不能执行此操作"
	}
	return "节点返回了错误"
}

// Chinese messages for profile errors.
const (
	CertificateEndedInChinese = identity.CertificateEndedInChinese
	OtherNetworkInChinese     = "该地址不是本网络的节点：请更正地址，或改用对应网络的配置文件（--profile）"
)
