using System.Runtime.InteropServices;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>PageRank by power iteration. The rank of vertices without outgoing edges is spread over all, so ranks sum to 1.</summary>
/// <param name="vertices">The graph's vertices.</param>
/// <param name="damping">The probability of following an edge.</param>
/// <param name="weighted">All blocks in order if weights are used; otherwise null. Only the driver reads them.</param>
internal sealed class PageRankProgram(VertexTable vertices, double damping, IEnumerable<EdgeBlock>? weighted) : VertexProgram
{
    /// <summary>The ranks have converged when their errors add up to less than this.</summary>
    private const double Tolerance = 1e-9;

    // Each round shrinks the error by the damping factor. This bound ends a run in which rounding prevents convergence.
    private readonly int _enough = RoundsFor(damping);
    private long[]? _shares;

    private double[] Outgoing => field ??= SumOutgoing();

    public override VertexState Start() =>
        new([.. Enumerable.Repeat(BitConverter.DoubleToInt64Bits(1.0 / vertices.Count), vertices.Count)]);

    public override Frontier Send(VertexState state)
    {
        Span<double> ranks = Doubles(state.Values), shares = Doubles(_shares ??= new long[vertices.Count]), outgoing = Outgoing;
        for (var vertex = 0; vertex < ranks.Length; vertex++)
            shares[vertex] = outgoing[vertex] > 0 ? ranks[vertex] / outgoing[vertex] : 0;
        return new Frontier(null, _shares);
    }

    public override Inbox Deliver(EdgeBlock block, Frontier senders)
    {
        var (messages, from, to, weights) = (new long[block.Count], block.From, block.To, weighted is null ? null : block.Weights);
        Span<double> sums = Doubles(messages), shares = Doubles(senders.Values);
        for (var edge = 0; edge < from.Length; edge++)
            sums[to[edge]] += weights is null ? shares[from[edge]] : shares[from[edge]] * weights[edge];
        return new Inbox(block.First, null, messages);
    }

    public override VertexState Receive(VertexState state, IEnumerable<Inbox> inboxes)
    {
        Span<double> ranks = Doubles(state.Values), outgoing = Outgoing;
        double stranded = 0, change = 0;
        for (var vertex = 0; vertex < ranks.Length; vertex++)
            stranded += outgoing[vertex] > 0 ? 0 : ranks[vertex];
        var least = (1 - damping + damping * stranded) / ranks.Length;
        foreach (var inbox in inboxes)
        {
            var vertex = inbox.First;
            foreach (var sum in Doubles(inbox.Messages))
            {
                var rank = least + damping * sum;
                change += Math.Abs(rank - ranks[vertex]);
                ranks[vertex++] = rank;
            }
        }

        var rounds = state.Rounds + 1;
        return double.IsFinite(change)
            ? state with { Rounds = rounds, HasConverged = change * damping < Tolerance * (1 - damping) || rounds >= _enough }
            : throw new TableException("Some weights are too close to 0 to divide by. Scale them up, or round them to 0.");
    }

    private static Span<double> Doubles(Span<long> bits) => MemoryMarshal.Cast<long, double>(bits);

    private static int RoundsFor(double damping)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(damping, 1);
        var rounds = 0;
        for (var error = 2.0; error >= Tolerance; error *= damping)
            rounds++;
        return rounds;
    }

    private double[] SumOutgoing()
    {
        if (weighted is null)
            return Array.ConvertAll(vertices.OutDegrees, degree => (double)degree);
        var sums = new double[vertices.Count];
        foreach (var block in weighted)
        {
            for (var edge = 0; edge < block.From.Length; edge++)
                sums[block.From[edge]] += block.Weights![edge];
        }
        return sums;
    }
}
