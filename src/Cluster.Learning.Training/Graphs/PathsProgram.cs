namespace Cluster.Learning.Training;

/// <summary>
/// Single-source distances by Bellman-Ford. Weights must not be negative. When many vertices change, only the nearer half sends, as in
/// delta-stepping. The others are likely to change again, which on a road map would repeat most of the work.
/// </summary>
internal sealed class PathsProgram(int vertices, int source) : PregelProgram<double>(vertices, onlyChanged: true)
{
    private const int FewSenders = 256;
    private const int Samples = 31;

    public override VertexState Start() => base.Start() with { Senders = [source] };

    public override Frontier Send(VertexState state) => base.Send(state with { Senders = Half(state, isNear: true) });

    public override VertexState Receive(VertexState state, IEnumerable<Inbox> inboxes)
    {
        var waiting = Half(state, isNear: false);
        state = base.Receive(state, inboxes);
        return waiting is [] ? state : state with { Senders = Union(state.Senders!, waiting), HasConverged = false };
    }

    protected override double Initial(int vertex) => vertex == source ? 0 : double.PositiveInfinity;

    protected override double? Message(int vertex, double value, double weight) => value + weight;

    protected override double Combine(double left, double right) => Math.Min(left, right);

    protected override double Update(int vertex, double value, double message) => Math.Min(value, message);

    // Distances are not negative, so their bits sort as they do.
    private static int[] Half(VertexState state, bool isNear)
    {
        var (senders, values) = (state.Senders!, state.Values);
        if (senders.Length <= FewSenders)
            return isNear ? senders : [];
        var median = Enumerable.Range(0, Samples).Select(i => values[senders[senders.Length / Samples * i]]).Order().ElementAt(Samples / 2);
        return Array.FindAll(senders, vertex => (values[vertex] <= median) == isNear);
    }

    private static int[] Union(int[] left, int[] right)
    {
        var (union, i, j) = (new List<int>(left.Length + right.Length), 0, 0);
        while (i < left.Length && j < right.Length)
        {
            union.Add(Math.Min(left[i], right[j]));
            (i, j) = (left[i] <= right[j] ? i + 1 : i, right[j] <= left[i] ? j + 1 : j);
        }
        return [.. union, .. left.AsSpan(i), .. right.AsSpan(j)];
    }
}
