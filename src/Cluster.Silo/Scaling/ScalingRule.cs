using System.Globalization;
using Cluster.Membership;

namespace Cluster.Silo.Scaling;

/// <summary>
/// Decides how many silos the load asks for: one more at once, one fewer with patience. It changes the number by one at a time and waits
/// until the silos have followed, since a silo that comes or goes moves grains and registers, which is a load of its own.
/// </summary>
/// <param name="wanted">The number that was wanted last.</param>
/// <param name="fewest">Never fewer than this.</param>
/// <param name="now">The time, as that of each judgement.</param>
internal sealed class ScalingRule(int wanted, int fewest, DateTimeOffset now)
{
    /// <summary>Processors above this, in per cent, are overloaded.</summary>
    private const double BusyProcessor = 70;

    /// <summary>
    /// Memory above this, in per cent, is short. A silo seldom gives memory back, so it is the mean that counts: a new silo lowers it.
    /// </summary>
    private const double FullMemory = 80;

    /// <summary>About as long as a silo takes to start: tasks that wait for less are done before it could help.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly Queue<(DateTimeOffset At, double Processor)> _window = new();
    private int _active;
    private DateTimeOffset _changedAt = now;
    private DateTimeOffset _calmSince = now;

    public int Wanted { get; private set; } = Math.Max(wanted, fewest);

    /// <summary>Judges the loads of all active silos; null stands for one that did not answer.</summary>
    public ScalingAdvice Judge(DateTimeOffset at, IReadOnlyList<SiloLoad?> silos)
    {
        if (silos.Count != _active)
        {
            (_active, _changedAt, _calmSince) = (silos.Count, at, at);
            _window.Clear();
        }

        // Whoever runs more than was wanted has reasons of his own.
        Wanted = Math.Max(Wanted, _active);
        var known = silos.OfType<SiloLoad>().ToArray();
        if (known.Length == 0)
        {
            _calmSince = at;
            return Advise("No silo reported its load.");
        }

        _window.Enqueue((at, known.Average(silo => silo.CpuPercent ?? 0)));
        while (at - _window.Peek().At > Window)
        {
            _window.Dequeue();
        }

        var processor = _window.Average(sample => sample.Processor);
        var memory = known.Average(silo => silo.MemoryPercent);
        var wait = known.Max(silo => silo.TaskWait);
        if (_active < Wanted && at - _changedAt < Patience)
        {
            _calmSince = at;
            return Advise(Text($"Silos that are not there yet: {Wanted - _active} of {Wanted}."));
        }

        // What has not come by now was stopped by somebody, or there is no room for it.
        Wanted = Math.Max(_active, fewest);

        if (Overload(processor, memory, wait) is { } overload)
        {
            _calmSince = at;
            if (at - _changedAt < Window)
            {
                return Advise($"{overload} That has to last for {Window.TotalSeconds:0} s.");
            }

            Wanted++;
            return Advise(overload);
        }

        var share = (double)_active / Math.Max(1, _active - 1);
        if (_active <= fewest)
        {
            return Advise(Text($"Processors are {processor:0} % busy; registers need {fewest} silos."));
        }

        if (known.Length < silos.Count || known.Any(silo => !silo.IsSettled)
            || Overload(processor * share, memory * share, wait) is not null)
        {
            _calmSince = at;
            return Advise(Text($"Processors are {processor:0} % busy, memory is {memory:0} % full."));
        }

        if (at - _calmSince < Patience)
        {
            return Advise(string.Create(
                CultureInfo.InvariantCulture,
                $"{_active - 1} silos would do since {(at - _calmSince).TotalMinutes:0} min; "
                + $"after {Patience.TotalMinutes:0} min one may go."));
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
