using System.Runtime.InteropServices;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>
/// The events that a silo has accepted but not yet acknowledged. An event is acknowledged once it is on the local disk and on any other
/// silo's. Not thread-safe.
/// <para>
/// A silo that receives an event also receives all earlier unconfirmed ones. So if a replica has a gap, the missing events are on two other
/// disks, and a reader waits for them.
/// </para>
/// </summary>
/// <param name="silo">This incarnation of the silo.</param>
internal sealed class Intake(string silo)
{
    private readonly Dictionary<string, long> _last = [];
    private readonly Queue<TakenEvent> _waiting = [];

    public TakenEvent Take(string name, byte[] content, Action acknowledge)
    {
        ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_last, name, out _);
        var taken = new TakenEvent(new PushedEvent(PushedEvent.LogOf(name, silo), ++last, content), acknowledge);
        _waiting.Enqueue(taken);
        return taken;
    }

    /// <summary>
    /// The first events that no other silo has confirmed, in order: at least one if there is any, and not many more bytes than asked for.
    /// </summary>
    public IReadOnlyList<TakenEvent> Unconfirmed(int bytes)
    {
        var events = new List<TakenEvent>();
        foreach (var taken in _waiting.Where(taken => !taken.IsConfirmed))
        {
            if (bytes <= 0)
                break;

            events.Add(taken);
            bytes -= taken.Event.Content.Length + taken.Event.Log.Length;
        }

        return events;
    }

    /// <summary>Records that the events are on another silo's disk.</summary>
    public void Confirm(IReadOnlyList<TakenEvent> events)
    {
        foreach (var taken in events)
            taken.IsConfirmed = true;

        Acknowledge();
    }

    /// <summary>Records that the event is on this silo's disk.</summary>
    public void Keep(TakenEvent taken)
    {
        taken.IsKept = true;
        Acknowledge();
    }

    private void Acknowledge()
    {
        while (_waiting.TryPeek(out var first) && first is { IsKept: true, IsConfirmed: true })
            _waiting.Dequeue().Acknowledge();
    }
}

/// <summary>An event that waits to be acknowledged.</summary>
internal sealed class TakenEvent(PushedEvent pushed, Action acknowledge)
{
    public PushedEvent Event => pushed;

    public Action Acknowledge => acknowledge;

    public bool IsKept { get; set; }

    public bool IsConfirmed { get; set; }
}
