using System.Runtime.InteropServices;

namespace Cluster.LocalHosting.Terminal;

/// <summary>Handles Ctrl+C and other termination signals. The first requests a graceful stop, and a later one forces it.</summary>
internal sealed class StopSignals : IDisposable
{
    private static readonly PosixSignal[] All = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];

    /// <summary>One Ctrl+C may arrive as several signals: from the terminal, and from parent processes that forward it.</summary>
    private static readonly TimeSpan DuplicateWindow = TimeSpan.FromSeconds(1);

    private readonly List<PosixSignalRegistration> _registrations;
    private readonly Action _stop;
    private readonly Action _forceStop;
    private readonly Lock _lock = new();
    private long? _asked;

    public StopSignals(Action stop, Action forceStop)
    {
        _stop = stop;
        _forceStop = forceStop;
        _registrations = [.. All.Select(signal => PosixSignalRegistration.Create(signal, Answer))];
    }

    public void Dispose() => _registrations.ForEach(registration => registration.Dispose());

    private void Answer(PosixSignalContext context)
    {
        context.Cancel = true;
        bool isFirst, isLater;
        lock (_lock)
        {
            isFirst = _asked is null;
            isLater = _asked is { } first && TimeProvider.System.GetElapsedTime(first) > DuplicateWindow;
            _asked ??= TimeProvider.System.GetTimestamp();
        }

        if (isFirst)
            _stop();
        else if (isLater)
            _forceStop();
    }
}
