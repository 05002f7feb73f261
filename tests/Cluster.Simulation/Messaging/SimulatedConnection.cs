using Cluster.Messaging;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Messaging;

/// <summary>
/// One end of a byte stream in virtual time. Bytes arrive in order, in chunks of random size. Closing drops the bytes in flight.
/// </summary>
internal sealed class SimulatedConnection(World world) : ILinkConnection
{
    private const int Window = 4 << 10;

    private readonly Queue<byte[]> _pieces = new();
    private SimulatedConnection? _other;
    private Link? _link;
    private int _underWay;
    private bool _isPumping;

    /// <summary>Whether this end has stopped reading.</summary>
    public bool IsStalled { get; set; }

    public bool IsClosed { get; private set; }

    /// <summary>Creates a pair of connected links.</summary>
    public static (Link One, Link Other, SimulatedConnection ToOne, SimulatedConnection ToOther) Connect(
        World world, TimeProvider time, IReadOnlyDictionary<byte, LinkHandler> ofOne, IReadOnlyDictionary<byte, LinkHandler> ofOther)
    {
        var (one, other) = (new SimulatedConnection(world), new SimulatedConnection(world));
        (one._other, other._other) = (other, one);
        (one._link, other._link) = (new Link(one, ofOne, time), new Link(other, ofOther, time));
        return (one._link, other._link, one, other);
    }

    public int Receive(Span<byte> buffer) => throw new NotSupportedException("The world gives the link what comes.");

    public int Send(ReadOnlySpan<byte> bytes)
    {
        if (IsClosed)
            throw new IOException("The connection has ended.");
        var free = Math.Min(bytes.Length, Window - _underWay);
        if (free == 0)
            return 0;
        var piece = bytes[..(1 + world.Random.Next(free))].ToArray();
        _underWay += piece.Length;
        _pieces.Enqueue(piece);
        Pump();
        return piece.Length;
    }

    public void WhenWritable(Action send) =>
        world.Schedule(world.Random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5)), send);

    public void Close()
    {
        if (IsClosed)
            return;
        IsClosed = true;
        world.Schedule(world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(5)), () => _other!._link!.Close());
    }

    private void Pump()
    {
        if (_isPumping || _pieces.Count == 0)
            return;
        _isPumping = true;
        world.Schedule(world.Random.Between(TimeSpan.FromMicroseconds(20), TimeSpan.FromMilliseconds(1)), () =>
        {
            _isPumping = false;
            if (IsClosed || _other!.IsClosed)
                return;
            if (!_other.IsStalled)
            {
                var piece = _pieces.Dequeue();
                _underWay -= piece.Length;
                _other.Take(piece);
            }

            Pump();
        });
    }

    private void Take(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            var room = _link!.Room;
            var count = Math.Min(room.Length, bytes.Length);
            bytes[..count].CopyTo(room);
            bytes = bytes[count..];
            _link.Receive(count);
        }
    }
}
