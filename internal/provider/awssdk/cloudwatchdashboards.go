package awssdk

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	putDashboardInput = provider.Bind[cloudwatch.PutDashboardInput]()
	// PutDashboard ignores tags for an existing dashboard.
	putDashboardAgainInput = provider.Bind[cloudwatch.PutDashboardInput](provider.Skip("Tags"))
	getDashboardInput      = provider.Bind[cloudwatch.GetDashboardInput]()
	// dashboardGone lists the error codes for a missing dashboard. The code differs between
	// CloudWatch's query protocol and its newer protocol.
	dashboardGone = []string{"ResourceNotFound", "DashboardNotFoundError"}
)

// A dashboard is identified by its name. A put fully overwrites a dashboard with the same name. The
// API reports no creation time.
func dashboard() provider.Resource {
	k := composite{"DashboardName"}
	dashboardARN := func(r *provider.Request, name string) string { return globalARN(r, "cloudwatch", "dashboard/"+name) }
	return keyed(k, provider.Resource{
		Type:    "AWS::CloudWatch::Dashboard",
		Name:    "DashboardName",
		Inputs:  []provider.Input{putDashboardInput},
		Updates: []provider.Input{putDashboardAgainInput},
		Tags:    cloudwatchTags(func(r *provider.Request) string { return dashboardARN(r, r.PhysicalID) }),
		Adopts:  true,
		Create:  k.creator(provider.Call(cloudwatchClient, (*cloudwatch.Client).PutDashboard, putDashboardInput)),
		Update:  updateBy(cloudwatchClient, (*cloudwatch.Client).PutDashboard, putDashboardAgainInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := cloudwatchClient(r.Session).DeleteDashboards(ctx, &cloudwatch.DeleteDashboardsInput{DashboardNames: []string{r.PhysicalID}})
			return err
		},
		Gone: dashboardGone,
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			if _, err := cloudwatchClient(r.Session).GetDashboard(ctx, &cloudwatch.GetDashboardInput{DashboardName: &r.Name}); err != nil {
				return nil, ignoreNotFound(err, dashboardGone)
			}
			tags, err := cloudwatchTagsOf(ctx, r, dashboardARN(r, r.Name))
			return withTags(&provider.Holder{PhysicalID: r.Name}, tags, err)
		}),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := provider.Invoke(ctx, r, cloudwatchClient, (*cloudwatch.Client).GetDashboard, getDashboardInput)
			if err != nil {
				return nil, err
			}
			props := value.NewObject("DashboardName", aws.ToString(out.DashboardName), "DashboardBody", aws.ToString(out.DashboardBody))
			if !r.Properties.Has("Tags") {
				return props, nil
			}
			tags, err := cloudwatchTagsOf(ctx, r, dashboardARN(r, r.PhysicalID))
			props.Set("Tags", tagList(tags))
			return props, err
		},
	})
}

var (
	putDetectorInput    = provider.Bind[cloudwatch.PutAnomalyDetectorInput]()
	deleteDetectorInput = provider.Bind[cloudwatch.DeleteAnomalyDetectorInput]()
	// detectorMetricProperties lists the properties that select a detector's metric.
	detectorMetricProperties = []string{"Dimensions", "MetricMathAnomalyDetector", "MetricName", "Namespace", "SingleMetricAnomalyDetector", "Stat"}
)

// An anomaly detector has no name; calls identify it by its metric. The physical ID is a hash of
// the metric's properties. A put replaces all settings.
func anomalyDetector() provider.Resource {
	return provider.Resource{
		Type:    "AWS::CloudWatch::AnomalyDetector",
		PutOn:   []string{},
		Inputs:  []provider.Input{putDetectorInput},
		Updates: []provider.Input{putDetectorInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if _, err := provider.Invoke(ctx, r, cloudwatchClient, (*cloudwatch.Client).PutAnomalyDetector, putDetectorInput); err != nil {
				return provider.Created{}, err
			}
			sum := sha256.Sum256([]byte(value.JSON(pickKeys(r.Properties, detectorMetricProperties...))))
			return provider.Created{PhysicalID: hex.EncodeToString(sum[:16])}, nil
		},
		Update: updateBy(cloudwatchClient, (*cloudwatch.Client).PutAnomalyDetector, putDetectorInput),
		Delete: provider.Call(cloudwatchClient, (*cloudwatch.Client).DeleteAnomalyDetector, deleteDetectorInput),
		Gone:   []string{"ResourceNotFoundException"},
		Known:  knownID("Id"),
		Read:   readDetector,
	}
}

// readDetector reads the anomaly detector that watches the metric in the request. A template gives
// the metric at the top level or in SingleMetricAnomalyDetector; the API returns both forms.
func readDetector(ctx context.Context, r *provider.Request) (*value.Object, error) {
	shape, _ := schema.Lookup(r.Type)
	pages := cloudwatch.NewDescribeAnomalyDetectorsPaginator(cloudwatchClient(r.Session), &cloudwatch.DescribeAnomalyDetectorsInput{
		AnomalyDetectorTypes: []types.AnomalyDetectorType{types.AnomalyDetectorTypeSingleMetric, types.AnomalyDetectorTypeMetricMath},
	})
	for page, err := range paging.All(ctx, pages) {
		if err != nil {
			return nil, err
		}
		for _, d := range page.AnomalyDetectors {
			there := provider.Unbind(d, shape)
			if !slices.Equal(detectorKey(there), detectorKey(r.Properties)) {
				continue
			}
			props := pickKeys(r.Properties, detectorMetricProperties...)
			for name, v := range pickKeys(there, "Configuration", "MetricCharacteristics").All() {
				props.Set(name, v)
			}
			for _, span := range props.Object("Configuration").List("ExcludedTimeRanges") {
				for name, v := range span.(*value.Object).All() {
					at, _ := value.Text(v)
					span.(*value.Object).Set(name, strings.TrimSuffix(at, "Z")) // CloudFormation writes these times without a zone
				}
			}
			return props, nil
		}
	}
	return nil, provider.ErrNotFound
}

// detectorKey returns a comparable key for a detector's metric.
func detectorKey(props *value.Object) []string {
	metric := props
	if single := "SingleMetricAnomalyDetector"; props.Has(single) {
		metric = props.Object(single)
	}
	var words []string
	for _, d := range metric.List("Dimensions") {
		o, _ := d.(*value.Object)
		words = append(words, text(o, "Name")+"="+text(o, "Value"))
	}
	for _, q := range props.Object("MetricMathAnomalyDetector").List("MetricDataQueries") {
		o, _ := q.(*value.Object)
		words = append(words, text(o, "Id")+":"+text(o, "Expression"))
	}
	slices.Sort(words)
	return append(words, text(metric, "Namespace"), text(metric, "MetricName"), text(metric, "Stat"))
}
