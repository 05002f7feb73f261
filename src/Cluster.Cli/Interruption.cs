using System.Runtime.InteropServices;
using Cluster.LocalHosting.Processes;

namespace Cluster.Cli;

/// <summary>
/// Handles termination signals for a command that runs a child process. A signal cancels the start if there is no child yet, and is
/// forwarded otherwise. This process keeps running until the child exits.
/// </summary>
internal sealed class Interruption : IDisposable
{
    private readonly CancellationTokenSource _cancelled;
    private readonly bool _terminalAttached;
    private readonly PosixSignalRegistration[] _registrations;
    private readonly Lock _lock = new();
    private int? _child;
    private int? _pending;

    /// <param name="terminalAttached">
    /// True when a terminal sends its signals to the child as well, so that it must not get them twice.
    /// </param>
    /// <param name="cancellationToken">An additional source of cancellation.</param>
    public Interruption(bool terminalAttached, CancellationToken cancellationToken)
    {
        _terminalAttached = terminalAttached;
        _cancelled = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => Answer(context, Signals.Hangup)),
            PosixSignalRegistration.Create(PosixSignal.SIGINT, context => Answer(context, Signals.Interrupt)),
            PosixSignalRegistration.Create(PosixSignal.SIGQUIT, context => Answer(context, Signals.Quit)),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => Answer(context, Signals.Terminate)),
        ];
    }

    /// <summary>Canceled by the first signal.</summary>
    public CancellationToken Token => _cancelled.Token;

    /// <summary>Forwards signals to a child, including one that has already arrived.</summary>
    public void ForwardTo(int processId)
    {
        lock (_lock)
        {
            _child = processId;
            if (_pending is { } signal)
                Send(signal);
        }
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();

        _cancelled.Dispose();
    }

    private void Answer(PosixSignalContext context, int signal)
    {
        // The default action exits immediately, which would orphan the child.
        context.Cancel = true;
        lock (_lock)
        {
            _pending = signal;
            Send(signal);
        }

        // A signal can arrive during disposal, when Cancel would throw.
        _ = _cancelled.CancelAsync();
    }

    private void Send(int signal)
    {
        // A terminal sends keyboard signals to the child too, and so does the Windows console.
        var isFromKeyboard = signal is Signals.Interrupt or Signals.Quit && _terminalAttached;
        if (_child is { } child && !OperatingSystem.IsWindows() && !isFromKeyboard)
            Signals.Send(child, signal);
    }
}
