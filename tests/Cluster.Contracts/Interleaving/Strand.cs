using System.Diagnostics.CodeAnalysis;

namespace Cluster.Contracts.Interleaving;

/// <summary>A simulated process. The scheduler advances it one step at a time, and can kill it before any step.</summary>
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "The events have no handles; thousands are made and dropped.")]
internal sealed class Strand
{
    // A spinning thread yields its processor. On a busy machine, every step would then cost a time slice.
    private readonly ManualResetEventSlim _resumed = new(false, spinCount: 0);
    private readonly ManualResetEventSlim _stopped = new(false, spinCount: 0);
    private readonly Thread _thread;
    private int _dice;

    public Strand(Action<Strand> code)
    {
        _thread = new Thread(() => Run(code), 256 * 1024) { IsBackground = true };
        _thread.Start();
        WaitAndReset(_stopped);
    }

    public bool IsKilled { get; private set; }

    public bool HasEnded { get; private set; }

    public Exception? Failure { get; private set; }

    /// <summary>Yields to the scheduler. Call it before each side effect. Returns the schedule's random number for this step.</summary>
    public int Step()
    {
        _stopped.Set();
        WaitAndReset(_resumed);
        return IsKilled ? throw new KilledException() : _dice;
    }

    public void Resume(int dice)
    {
        _dice = dice;
        _resumed.Set();
        WaitAndReset(_stopped);
    }

    /// <summary>Simulates kill -9: the strand has no further side effects, even from <c>finally</c> blocks.</summary>
    public void Kill()
    {
        IsKilled = true;
        while (!HasEnded)
            Resume(0);
    }

    private static void WaitAndReset(ManualResetEventSlim signal)
    {
        signal.Wait();
        signal.Reset();
    }

    private void Run(Action<Strand> code)
    {
        try
        {
            Step();
            code(this);
        }
        catch (KilledException)
        {
        }
        catch (Exception e)
        {
            Failure = e;
        }

        HasEnded = true;
        _stopped.Set();
    }

    private sealed class KilledException : Exception;
}
