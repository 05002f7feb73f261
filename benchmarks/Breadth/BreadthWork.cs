namespace Cluster.Benchmarks.Breadth;

/// <summary>A feature, and the same call through each interface that offers it. A call takes a size, and counts its result.</summary>
/// <param name="Name">Ends with the unit of the sizes, if there are several.</param>
/// <param name="Sizes">The last is ten times the one before it.</param>
internal sealed record BreadthWork(string Name, params int[] Sizes)
{
    /// <summary>Makes the input of a size. It is not timed.</summary>
    public Func<int, Task> Prepare { get; init; } = _ => Task.CompletedTask;

    public required Func<int, Task<long>> CSharp { get; init; }

    public Func<int, Task<long>>? Cli { get; init; }

    public Func<int, Task<long>>? Http { get; init; }

    public Func<int, Task<long>>? Postgres { get; init; }

    public (string Name, Func<int, Task<long>> Run)[] Ways =>
    [
        .. new[] { ("C#", CSharp), ("CLI", Cli), ("HTTP", Http), ("Npgsql", Postgres) }
            .Where(way => way.Item2 is not null).Select(way => (way.Item1, way.Item2!)),
    ];
}
