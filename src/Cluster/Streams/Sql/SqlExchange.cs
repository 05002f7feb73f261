using System.Collections.Concurrent;
using System.Threading.Channels;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Carries segments between the silos of a SQL stream while they close an epoch, in order for each pair of silos.</summary>
internal sealed class SqlExchange(int index, int silos, int home, Action wake)
{
    /// <summary>The size of the messages that carry segments. A shorter message ends a batch.</summary>
    public const int MessageBytes = 1 << 20;

    private const long MaxGatheredBytes = 512 << 20;

    private readonly Channel<byte[]>[] _inbound = [.. Enumerable.Range(0, silos).Select(_ => Channel.CreateUnbounded<byte[]>())];

    public int Index => index;

    public int Silos => silos;

    /// <summary>The silo that emits the results, and has the whole state until it is spread.</summary>
    public int Home => home;

    /// <summary>The messages that the <see cref="StreamWorker"/> has yet to send.</summary>
    public ConcurrentQueue<(int Silo, byte[] Bytes)> Outbound { get; } = [];

    public void Deliver(int silo, byte[] message) => _inbound[silo].Writer.TryWrite(message);

    public void Send(IEnumerable<(int Silo, SqlSegment[] Segments)> batches)
    {
        foreach (var (silo, segments) in batches)
        {
            var bytes = SqlSegment.Write(segments, []);
            for (var at = 0; at <= bytes.Length; at += MessageBytes)
                Outbound.Enqueue((silo, bytes.Length < MessageBytes ? bytes : bytes[at..Math.Min(bytes.Length, at + MessageBytes)]));
        }

        wake();
    }

    /// <summary>Waits for the next batch of each sender.</summary>
    public async Task<List<SqlSegment>> ReceiveAsync(IEnumerable<int> senders, CancellationToken cancellationToken)
    {
        var segments = new List<SqlSegment>();
        foreach (var silo in senders)
        {
            var messages = new List<byte[]>();
            while (messages is [] or [.., { Length: MessageBytes }])
                messages.Add(await _inbound[silo].Reader.ReadAsync(cancellationToken).ConfigureAwait(false));

            segments.AddRange(SqlSegment.Read(StoredSections.Join(messages), []));
        }

        return segments;
    }

    /// <summary>Sends blocks to the home silo. Returns those of all silos there, and none elsewhere.</summary>
    public async Task<List<byte[]>> GatherAsync(byte[][] blocks, CancellationToken cancellationToken)
    {
        Send([(home, Array.ConvertAll(blocks, block => new SqlSegment(SegmentKind.Block, block)))]);
        var all = new List<byte[]>();
        foreach (var silo in Enumerable.Range(0, index == home ? silos : 0))
        {
            all.AddRange((await ReceiveAsync([silo], cancellationToken).ConfigureAwait(false)).Select(segment => segment.Bytes));
            if (all.Sum(block => (long)block.Length) > MaxGatheredBytes)
            {
                throw new ClusterException(
                    $"An epoch of the stream changes more than {MaxGatheredBytes >> 20} MiB of rows. Select fewer rows or columns.");
            }
        }

        return all;
    }
}

/// <summary>An epoch that all silos close together.</summary>
/// <param name="Exchange">The connection to the other silos.</param>
/// <param name="Senders">The silos that may have rows for others.</param>
/// <param name="MovesState">Whether it is the first such epoch of the run, which also divides the state.</param>
internal sealed record SqlShuffle(SqlExchange Exchange, int[] Senders, bool MovesState);
