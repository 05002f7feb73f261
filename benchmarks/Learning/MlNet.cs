using Microsoft.ML;
using Microsoft.ML.Data;

namespace Cluster.Benchmarks.Learning;

/// <summary>Runs the closest equivalent ML.NET trainer in this process.</summary>
internal sealed class MlNet
{
    private readonly MLContext _context = new(seed: 1);
    private readonly EstimatorTask _task;
    private readonly IDataView _table;
    private readonly IDataView _sample;

    public MlNet(EstimatorTask task)
    {
        _task = task;
        var schema = SchemaDefinition.Create(typeof(Row));
        schema[nameof(Row.Features)].ColumnType = new VectorDataViewType(NumberDataViewType.Single, task.Columns);
        Row[] rows =
        [
            .. Enumerable.Range(0, task.Target.Length).Select(row => new Row
            {
                Features = [.. task.Features.Select(column => (float)column[row])],
                Label = (float)task.Target[row],
                IsOne = task.Target[row] == 1,
            }),
        ];
        _table = _context.Data.LoadFromEnumerable(rows[..task.Rows], schema);
        _sample = _context.Data.LoadFromEnumerable(rows[task.Rows..], schema);
    }

    /// <summary>Whether ML.NET has a comparable trainer.</summary>
    public static bool Has(EstimatorTask task) =>
        task.Name is "least squares" or "logistic regression" or "forest" or "forest, 256 bins";

    /// <summary>Trains once and returns a function that scores the model.</summary>
    public Func<double> Train()
    {
        if (!_task.IsClassifier)
        {
            var line = _context.Regression.Trainers.Sdca().Fit(_table);
            return () => _context.Regression.Evaluate(line.Transform(_sample)).RSquared;
        }
        ITransformer model = _task.Name.StartsWith("forest", StringComparison.Ordinal)
            ? _context.BinaryClassification.Trainers
                .FastForest(nameof(Row.IsOne), numberOfTrees: 100, numberOfLeaves: 4096, minimumExampleCountPerLeaf: 1)
                .Fit(_table)
            : _context.BinaryClassification.Trainers.LbfgsLogisticRegression(nameof(Row.IsOne)).Fit(_table);
        return () => _context.BinaryClassification.EvaluateNonCalibrated(model.Transform(_sample), nameof(Row.IsOne)).Accuracy;
    }

    private sealed class Row
    {
        public float[] Features { get; set; } = [];

        public float Label { get; set; }

        public bool IsOne { get; set; }
    }
}
