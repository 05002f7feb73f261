using System.Collections.Immutable;

namespace Cluster.Learning.Training;

/// <summary>Rows that take part in a problem in the same way.</summary>
/// <param name="Class">The class whose rows these are, or null for all rows.</param>
/// <param name="Target">Their common target, or null to use each row's own.</param>
/// <param name="Lowest">The lower bound of their coefficients, at weight 1.</param>
/// <param name="Highest">The upper bound of their coefficients, at weight 1.</param>
internal readonly record struct SupportSide(int? Class, double? Target, double Lowest, double Highest);

/// <summary>The coefficients that the driver changed in one round, with the data that silos need to update their outputs.</summary>
/// <param name="Rows">The numbers of the rows.</param>
/// <param name="Features">Their features.</param>
/// <param name="Coefficients">Their new coefficients.</param>
/// <param name="Steps">By how much each one changed.</param>
internal sealed record SupportChange(long[] Rows, double[][] Features, double[] Coefficients, double[] Steps) : IKept;

/// <summary>
/// One function being learned, for a pair of classes or a regression. It holds every change so far, so a silo that lost its outputs can
/// recompute them exactly.
/// </summary>
/// <param name="Sides">The rows that take part.</param>
/// <param name="Rows">How many there are.</param>
internal sealed record SupportProblem(SupportSide[] Sides, long Rows)
{
    /// <summary>Solvable problems need only a few hundred rounds.</summary>
    public const int MaxRounds = 10_000;

    /// <summary>All changes, the oldest first.</summary>
    public ImmutableList<SupportChange> Changes { get; init; } = [];

    /// <summary>The rows of the last working set, newest first.</summary>
    public long[] Working { get; init; } = [];

    /// <summary>The largest violation of the optimality conditions before the last round.</summary>
    public double Violation { get; init; } = double.PositiveInfinity;

    /// <summary>Whether the optimality conditions are met.</summary>
    public bool IsSolved { get; init; }

    /// <summary>
    /// Problems with up to this many rows are solved in one round. With many classes, each pair is such a problem, and more rounds would
    /// cost more than solving it.
    /// </summary>
    private const int MaxTogether = 1536;

    /// <summary>
    /// The size of the working set. It grows with the rounds: a slow problem has many free coefficients (C is large), which converge only
    /// when most of them are solved together.
    /// </summary>
    public int Size => Rows <= MaxTogether ? (int)Rows : 512 << Math.Min(Changes.Count / 16, 3);

    /// <summary>How many of the worst rows the next round needs.</summary>
    public int Wanted => Working.Length == 0 ? Size : Size / 2;

    /// <summary>Solves the next working set: half new rows that violate the conditions most, half those of the last round.</summary>
    public SupportProblem Next(SupportCandidates candidates, SupportConditions conditions)
    {
        var violation = candidates.Rising is [var first, ..] && candidates.Falling is [var last, ..] ? first.Value + last.Value : 0;
        if (violation < conditions.Tolerance)
            return this with { IsSolved = true };

        if (Changes.Count >= MaxRounds)
        {
            throw new InvalidOperationException(
                $"The training is {violation:g2} from an optimum after {MaxRounds:N0} rounds. "
                + $"Standardise the columns, or use a smaller C or a larger Tol.");
        }

        var working = Choose(candidates);
        // Use LIBSVM's order, with the positive class first, because the order breaks ties.
        var rows = working.OrderByDescending(row => row.Highest > 0).ThenBy(row => row.Row).ToArray();
        var tolerance = rows.Length == Rows ? conditions.Tolerance : Math.Max(violation / 10, conditions.Tolerance / 2);
        var coefficients = WorkingSet.Solve(rows, conditions, tolerance, out var isSettled);

        var changed = Enumerable.Range(0, rows.Length).Where(i => coefficients[i] != rows[i].Coefficient).ToArray();
        // If rounding prevents any progress, the solution is as good as the precision allows.
        if (changed.Length == 0)
            return this with { IsSolved = true };
        var change = new SupportChange(
            [.. changed.Select(i => rows[i].Row)],
            [.. changed.Select(i => rows[i].Features)],
            [.. changed.Select(i => coefficients[i])],
            [.. changed.Select(i => coefficients[i] - rows[i].Coefficient)]);
        return this with
        {
            Changes = Changes.Add(change),
            Working = [.. working.Select(row => row.Row)],
            Violation = violation,
            IsSolved = isSettled && rows.Length == Rows,
        };
    }

    private List<SupportRow> Choose(SupportCandidates candidates)
    {
        var chosen = new List<SupportRow>(Size);
        var numbers = new HashSet<long>();
        var places = Working.Select((row, place) => (row, place)).ToDictionary(pair => pair.row, pair => pair.place);
        Add(InTurn(candidates), Wanted);
        Add(candidates.Working.OrderBy(row => places[row.Row]), Size);
        Add(InTurn(candidates), Size);
        return chosen;

        void Add(IEnumerable<SupportRow> rows, int max)
        {
            foreach (var row in rows)
            {
                if (chosen.Count == max)
                    return;
                if (numbers.Add(row.Row))
                    chosen.Add(row);
            }
        }

        static IEnumerable<SupportRow> InTurn(SupportCandidates candidates)
        {
            for (var i = 0; i < Math.Max(candidates.Rising.Length, candidates.Falling.Length); i++)
            {
                if (i < candidates.Rising.Length)
                    yield return candidates.Rising[i].Row;
                if (i < candidates.Falling.Length)
                    yield return candidates.Falling[i].Row;
            }
        }
    }
}

/// <summary>A row that violates the conditions, and how much.</summary>
internal readonly record struct SupportCandidate(double Value, SupportRow Row);

/// <summary>The candidates from some blocks for a problem's next working set.</summary>
/// <param name="Wanted">How many of the worst rows are kept.</param>
/// <param name="Rising">The rows that gain most when their coefficient rises, the best first.</param>
/// <param name="Falling">The rows that gain most when it falls, the best first.</param>
/// <param name="Working">The rows of the last working set.</param>
internal sealed record SupportCandidates(int Wanted, SupportCandidate[] Rising, SupportCandidate[] Falling, SupportRow[] Working)
{
    public SupportCandidates Merge(SupportCandidates other) => new(
        Wanted, Best(Rising, other.Rising), Best(Falling, other.Falling), [.. Working, .. other.Working]);

    private SupportCandidate[] Best(SupportCandidate[] one, SupportCandidate[] other) =>
        [.. one.Concat(other).OrderByDescending(candidate => candidate.Value).ThenBy(candidate => candidate.Row.Row).Take(Wanted)];
}
