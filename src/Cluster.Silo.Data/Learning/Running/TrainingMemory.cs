using System.Collections.Concurrent;
using Cluster.Learning.Training;
using Cluster.Silo.Files;

namespace Cluster.Learning.Running;

/// <summary>A silo's cached state for one training. All of it can be rebuilt.</summary>
internal sealed class TrainingMemory(Guid training, LearningServices services) : IDisposable
{
    private readonly ConcurrentDictionary<Type, object> _locals =
        new()
        {
            [typeof(NetworkRegistry)] = services.Networks,
            [typeof(IStoreInputs)] = services.Stores,
            [typeof(MediaDecoders)] = services.Media,
        };

    private readonly ConcurrentDictionary<(int Selections, bool IsTest), Lazy<int[]?>> _rows = [];

    public Guid Id => training;

    public LearningServices Services => services;

    public NetworkRegistry Networks => services.Networks;

    /// <summary>The objects received in earlier orders that later ones may refer to, by number.</summary>
    public Dictionary<int, object> Kept { get; } = [];

    /// <summary>Returns this silo's instance of a type that is not serialized.</summary>
    public object Local(Type type) => _locals.GetOrAdd(type, static type => Activator.CreateInstance(type)!);

    /// <summary>The columns of a part of a table, which all trainings share.</summary>
    public double[][] Columns(TableSource source, int part, Func<double[][]> load) =>
        services.Blocks.Get(new BlockKey(source.Id, 0, part), load, Bytes);

    /// <summary>The features of a part of a table.</summary>
    public FeatureBlock Features(TableView view, int part) => services.Blocks.Get(
        new BlockKey(training, view.Number, part),
        () => view.Make(part, Columns(view.Source, part, () => view.Source.Load(part)), Rows(view)),
        block => Bytes(block.Columns) + (block.Sparse?.Bytes ?? 0));

    /// <summary>The numbers of a view's rows in ascending order; null for all rows of the table.</summary>
    /// <remarks>A training's views use prefixes of one list of selections. Only the last may differ, as train or test.</remarks>
    public int[]? Rows(TableView view) => _rows.GetOrAdd((view.Selections.Length, view.Selections is [.., { IsTest: true }]), _ => new(() =>
    {
        if (RowPart.Select(view.Source.Rows, view.Selections) is not { } rows)
            return null;
        var (places, sorted) = (Learner.Places(rows), new int[rows.Length]);
        for (var i = 0; i < rows.Length; i++)
            sorted[places[i]] = rows[i];
        return sorted;
    })).Value;

    public void Dispose() => services.Blocks.Remove(training);

    private static long Bytes(double[][] columns) => 64 + columns.Sum(column => 32 + sizeof(double) * (long)column.Length);
}
