using Veche.Server.Monitoring;

namespace Veche.Server.Tests.Http;

public sealed class MetricRegistryTests
{
    private readonly MetricRegistry _registry = new();

    [Fact]
    public void A_histogram_has_cumulative_buckets_that_include_their_bounds()
    {
        Histogram series = _registry.CreateHistogram("h", "Help.", Histogram.Doubling(0.5, 2), "To").WithLabels("a");
        Array.ForEach([0.5, 0.75, 7], series.Observe);
        Assert.Equal(
            """
            # HELP h Help.
            # TYPE h histogram
            h_bucket{To="a",le="0.5"} 1
            h_bucket{To="a",le="1"} 2
            h_bucket{To="a",le="+Inf"} 3
            h_sum{To="a"} 8.25
            h_count{To="a"} 3

            """.ReplaceLineEndings("\n"),
            _registry.Collect().ToString());
    }

    [Theory]
    [InlineData(double.NaN, "g NaN\n")]
    [InlineData(double.NegativeInfinity, "g -Inf\n")]
    [InlineData(8589934592.0, "g 8589934592\n")]
    [InlineData(null, "")]
    public void A_gauge_shows_what_its_callback_sets(double? value, string sample)
    {
        Gauge gauge = _registry.CreateGauge("g", "Help.");
        _registry.AddBeforeCollectCallback(() => gauge.Set(value));
        Assert.Equal("# HELP g Help.\n# TYPE g gauge\n" + sample, _registry.Collect().ToString());
    }

    [Fact]
    public void A_label_cannot_end_its_line()
    {
        _registry.CreateCounter("c", "Help.", "name").WithLabels("\\\"\n").Inc();
        Assert.Equal("""c{name="\\\"\n"} 1""", _registry.Collect().ToString().Split('\n')[2]);
    }

    [Fact]
    public void A_second_metric_of_one_name_and_a_missing_label_are_refused()
    {
        Counter counter = _registry.CreateCounter("c", "Help.", "a", "b");
        Assert.Throws<ArgumentException>(() => _registry.CreateGauge("c", "Help."));
        Assert.Throws<ArgumentOutOfRangeException>(() => counter.WithLabels("a"));
    }

    [Fact]
    public void A_counter_loses_no_update_and_never_goes_back()
    {
        Counter counter = _registry.CreateCounter("c", "Help.");
        Parallel.For(0, 1_000_000, _ => counter.Inc());
        counter.IncTo(5);
        Assert.Equal(1_000_000, counter.Value);
    }
}
