using System.Globalization;
using Cluster.Membership;

namespace Cluster.Silo.Scaling;

/// <summary>
/// Computes the desired silo count from the load. It scales out quickly and scales in slowly. It changes the count by one and waits for the
/// cluster to follow, because adding or removing a silo moves grains and registers, which itself causes load.
/// </summary>
/// <param name="wanted">The previous desired count.</param>
/// <param name="min">The minimum count.</param>
/// <param name="now">The current time, from the clock used for later evaluations.</param>
internal sealed class ScalingRule(int wanted, int min, DateTimeOffset now)
{
    /// <summary>The CPU percentage above which the cluster is overloaded.</summary>
    private const double BusyProcessor = 70;

    /// <summary>
    /// The memory percentage above which the cluster is overloaded. It applies to the mean, which a new silo lowers even though silos
    /// rarely release memory.
    /// </summary>
    private const double FullMemory = 80;

    /// <summary>Roughly a silo's startup time. Tasks with shorter waits finish before a new silo could help.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SettleTime = TimeSpan.FromMinutes(10);

    private readonly Queue<(DateTimeOffset At, double Processor)> _window = new();
    private int _active;
    private DateTimeOffset _changedAt = now;
    private DateTimeOffset _calmSince = now;

    public int Wanted { get; private set; } = Math.Max(wanted, min);

    /// <summary>Evaluates the loads of all active silos. A null entry is a silo that did not respond.</summary>
    public ScalingAdvice Evaluate(DateTimeOffset at, IReadOnlyList<SiloLoad?> silos)
    {
        if (silos.Count != _active)
        {
            (_active, _changedAt, _calmSince) = (silos.Count, at, at);
            _window.Clear();
        }

        // Assume that an operator who runs more silos than advised does so on purpose.
        Wanted = Math.Max(Wanted, _active);
        var known = silos.OfType<SiloLoad>().ToArray();
        if (known.Length == 0)
        {
            _calmSince = at;
            return Advise("No silo reported its load.");
        }

        _window.Enqueue((at, known.Average(silo => silo.CpuPercent ?? 0)));
        while (at - _window.Peek().At > Window)
            _window.Dequeue();

        var processor = _window.Average(sample => sample.Processor);
        var memory = known.Average(silo => silo.MemoryPercent);
        var wait = known.Max(silo => silo.TaskWait);
        if (_active < Wanted && at - _changedAt < SettleTime)
        {
            _calmSince = at;
            return Advise(Text($"Silos that have not joined yet: {Wanted - _active} of {Wanted}."));
        }

        // Silos that are still missing were stopped on purpose, or there is no capacity for them.
        Wanted = Math.Max(_active, min);

        if (Overload(processor, memory, wait) is { } overload)
        {
            _calmSince = at;
            if (at - _changedAt < Window)
                return Advise($"{overload} That has to last for {Window.TotalSeconds:0} s.");

            Wanted++;
            return Advise(overload);
        }

        var share = (double)_active / Math.Max(1, _active - 1);
        if (_active <= min)
            return Advise(Text($"Processors are {processor:0} % busy; registers need {min} silos."));

        if (known.Length < silos.Count || known.Any(silo => !silo.IsSettled)
            || Overload(processor * share, memory * share, wait) is not null)
        {
            _calmSince = at;
            return Advise(Text($"Processors are {processor:0} % busy, memory is {memory:0} % full."));
        }

        if (at - _calmSince < SettleTime)
        {
            return Advise(string.Create(
                CultureInfo.InvariantCulture,
                $"{_active - 1} silos would have been enough for {(at - _calmSince).TotalMinutes:0} min; "
                + $"after {SettleTime.TotalMinutes:0} min one may be removed."));
        }

        Wanted--;
        return Advise(Text($"With {Wanted} silos, processors would be {processor * share:0} % busy and memory {memory * share:0} % full."));
    }

    private static string? Overload(double processor, double memory, TimeSpan wait) =>
        processor > BusyProcessor ? Text($"Processors are {processor:0} % busy, more than {BusyProcessor:0} %.")
        : memory > FullMemory ? Text($"Memory is {memory:0} % full, more than {FullMemory:0} %.")
        : wait > LongWait ? Text($"Tasks of jobs wait {wait.TotalSeconds:0} s for a worker, more than {LongWait.TotalSeconds:0} s.")
        : null;

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private ScalingAdvice Advise(string reason) => new(Wanted, _active, reason);
}
