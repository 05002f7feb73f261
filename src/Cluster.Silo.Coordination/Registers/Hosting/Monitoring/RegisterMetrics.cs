using System.Diagnostics.Metrics;

namespace Cluster.Silo.Registers.Hosting;

internal sealed class RegisterMetrics : IDisposable
{
    public const string MeterName = "Cluster.Registers";

    private readonly Meter _meter;
    private readonly Histogram<double> _convergence;

    public RegisterMetrics(IMeterFactory meters)
    {
        _meter = meters.Create(MeterName);
        _convergence = _meter.CreateHistogram<double>(
            "cluster.registers.convergence", "s", "How long a weaker write took to reach another replica, by the two silos' clocks.");
    }

    public void Converged(TimeSpan after) => _convergence.Record(Math.Max(0, after.TotalSeconds));

    public void ObserveHints(Func<int> hintCount) =>
        _meter.CreateObservableGauge(
            "cluster.registers.hints", hintCount, "{register}", "Registers with writes pending for unreachable replicas.");

    public void ObservePromises(Func<int> standing) => _meter.CreateObservableGauge(
        "cluster.registers.promises", standing, "{register}",
            "Registers on this silo that hold the promise of an unfinished transaction.");

    public void ObserveSpace(Func<long> used, long quota)
    {
        _meter.CreateObservableGauge("cluster.registers.memory", used, "By", "Estimated memory used by this silo's registers.");
        _meter.CreateObservableGauge("cluster.registers.quota", () => quota, "By", "Memory quota for this silo's registers.");
    }

    public void Dispose() => _meter.Dispose();
}
