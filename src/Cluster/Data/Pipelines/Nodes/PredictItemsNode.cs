using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Cluster.Learning;
using Cluster.Learning.Protocol;

namespace Cluster.Data.Pipelines;

/// <summary>The settings of a prediction. The client adds the version when the job starts, so that all attempts use the same.</summary>
internal sealed record PinnedModel(string Name, ServedVersion? Version = null)
{
    public string Write() => JsonSerializer.Serialize(this);
}

/// <summary>A model that a silo has loaded for a job.</summary>
/// <param name="Description">Its inputs and version.</param>
/// <param name="Predict">Takes the results of <see cref="ModelRows{T, TRow}.ValuesOf"/>, and whether they are named inputs.</param>
internal sealed record TaskModel(ModelDescription Description, Func<List<object?[]>, bool, ModelPrediction[]> Predict);

/// <summary>A <see cref="PredictItemsNode{T, TRow}"/> of any types.</summary>
internal interface IPredictItemsNode
{
    PinnedModel Model { get; }

    /// <exception cref="ClusterException">The items do not fit the model.</exception>
    void Check(ModelDescription model);
}

/// <summary><see cref="Dataset{T}.Predict(string)"/>.</summary>
internal sealed class PredictItemsNode<T, TRow>(NodeParts parts) : Node<PredictedItem<T>>(parts), IPredictItemsNode
{
    private const int BatchItems = 512;

    public PinnedModel Model { get; } = JsonSerializer.Deserialize<PinnedModel>(parts.Settings!)!;

    private ModelRows<T, TRow> Rows => field ??= new(Model.Name, Parts.Functions, RecordJson.Create());

    public void Check(ModelDescription model) => Rows.ColumnsOf(model);

    public override void Connect(Flow flow, Receiver<PredictedItem<T>> next) => flow.Connect(Input<T>(), new Predicting(this, flow, next));

    private sealed class Predicting(PredictItemsNode<T, TRow> node, Flow flow, Receiver<PredictedItem<T>> next) : Receiver<T>
    {
        private readonly List<(T Item, Range Position)> _batch = [];
        private readonly List<object?[]> _rows = [];
        private readonly RowWriter _positions = new();
        private TaskModel? _model;
        private JsonPropertyInfo[]? _columns;

        public override void Take(T item)
        {
            if (_model is null)
            {
                _model = flow.OpenModel(node.Model);
                if (node.Rows.ColumnsOf(_model.Description) is { } named)
                    _columns = [.. _model.Description.Inputs.Select(input => named[input.Name])];
            }

            var start = _positions.Length;
            flow.WritePosition(_positions);
            _rows.Add(node.Rows.ValuesOf(item, _columns));
            _batch.Add((item, start.._positions.Length));
            if (_batch.Count == BatchItems)
                Flush();
        }

        public override void Complete()
        {
            if (_batch.Count > 0)
                Flush();

            next.Complete();
        }

        // Restores each buffered item's position, because the flow has advanced and the next operator orders by position.
        private void Flush()
        {
            var (origin, part, positions) = (flow.Origin, flow.CurrentPart.ToArray(), flow.Positions);
            foreach (var ((item, position), made) in _batch.Zip(_model!.Predict(_rows, _columns is not null)))
            {
                flow.Origin = _positions.Written[position.Start];
                flow.Begin(_positions.Written[position]);
                next.Take(new(item, made.Label, made.Number, made.Scores, _model.Description.Version, made.Warnings));
            }

            flow.Begin(part);
            (flow.Origin, flow.Positions, _positions.Length) = (origin, positions, 0);
            _batch.Clear();
            _rows.Clear();
        }
    }
}
