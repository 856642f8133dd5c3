package awssdk

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	elbv2 "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// A ListenerCertificate adds certificates to a listener's list. AWS gives it no ID,
// so one is generated, as in CloudFormation. The API takes one certificate per call.
func listenerCertificate() provider.Resource {
	return provider.Resource{
		Type:       "AWS::ElasticLoadBalancingV2::ListenerCertificate",
		PutOn:      []string{"ListenerArn"},
		Strips:     []string{"Certificates"},
		Handled:    []string{"ListenerArn"},
		Satellites: []provider.Satellite{{Properties: []string{"Certificates"}, Put: putListenerCertificates}},
		Create: func(_ context.Context, r *provider.Request) (provider.Created, error) {
			return provider.Created{PhysicalID: generateName(r, 128) + "-" + lastSegment(*listenerARN(r), "/")}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			return removeListenerCertificates(ctx, r, certificateARNs(r.Properties))
		},
		Gone:  []string{"ListenerNotFound"},
		Known: knownID("Id"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			attached, err := attachedCertificates(ctx, r, certificateARNs(r.Properties))
			if err != nil || len(attached) == 0 {
				return nil, cmp.Or(err, provider.ErrNotFound)
			}
			var certificates []any
			for _, id := range attached {
				certificates = append(certificates, value.NewObject("CertificateArn", id))
			}
			return value.NewObject("ListenerArn", *listenerARN(r), "Certificates", certificates), nil
		},
	}
}

func listenerARN(r *provider.Request) *string { return aws.String(text(r.Properties, "ListenerArn")) }

func certificateARNs(properties *value.Object) []string {
	return keysIn(properties.List("Certificates"), "CertificateArn")
}

// putListenerCertificates adds the new certificates before it removes the old ones, so that a
// domain always has a certificate. Adding a certificate twice has no effect.
func putListenerCertificates(ctx context.Context, r *provider.Request) error {
	wanted := certificateARNs(r.Properties)
	for _, id := range wanted {
		_, err := elbClient(r.Session).AddListenerCertificates(ctx, &elbv2.AddListenerCertificatesInput{
			ListenerArn: listenerARN(r), Certificates: []types.Certificate{{CertificateArn: &id}},
		})
		if err != nil {
			return err
		}
	}
	return removeListenerCertificates(ctx, r, difference(certificateARNs(r.Previous), wanted))
}

func removeListenerCertificates(ctx context.Context, r *provider.Request, ids []string) error {
	attached, err := attachedCertificates(ctx, r, ids)
	if err != nil {
		return err
	}
	for _, id := range attached {
		_, err := elbClient(r.Session).RemoveListenerCertificates(ctx, &elbv2.RemoveListenerCertificatesInput{
			ListenerArn: listenerARN(r), Certificates: []types.Certificate{{CertificateArn: &id}},
		})
		if provider.HasCode(err, "OperationNotPermitted") && strings.Contains(err.Error(), "Default certificate cannot be removed") {
			continue // the certificate is also the listener's default, which the Listener resource manages
		}
		if err != nil && !provider.HasCode(err, "CertificateNotFound") {
			return err
		}
	}
	return nil
}

// attachedCertificates returns the ARNs in ids that are attached to the listener as additional
// certificates. It ignores the listener's default certificate, which the Listener resource manages.
func attachedCertificates(ctx context.Context, r *provider.Request, ids []string) ([]string, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	pages := elbv2.NewDescribeListenerCertificatesPaginator(elbClient(r.Session), &elbv2.DescribeListenerCertificatesInput{ListenerArn: listenerARN(r)})
	live, err := everyPage(ctx, pages, func(o *elbv2.DescribeListenerCertificatesOutput) []types.Certificate { return o.Certificates })
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return !slices.ContainsFunc(live, func(c types.Certificate) bool {
			return aws.ToString(c.CertificateArn) == id && !aws.ToBool(c.IsDefault)
		})
	}), err
}
