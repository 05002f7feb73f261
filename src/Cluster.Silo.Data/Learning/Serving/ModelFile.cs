using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Formats;
using Cluster.Learning.Onnx;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Learning.Serving;

/// <summary>
/// A trained model and its preprocessing as an ONNX file, which any ONNX runtime can use. Silos restore the model bit for bit, using the
/// metadata for details that ONNX cannot express.
/// </summary>
internal static class ModelFile
{
    private const string Key = "cluster.model";
    private const string State = "network state";

    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter() },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    /// <summary>Writes a model.</summary>
    public static byte[] Write(StoredModel model, ModelReport report)
    {
        var graph = new OnnxGraph();
        var features = PreparationGraph.Add(graph, model);
        foreach (var reducer in model.Features.Reducers)
            features = ReducerGraph.Add(graph, features, reducer);
        var document = new ModelDocument
        {
            Format = ModelDocument.NewestFormat,
            Kind = model.Model.GetType().Name,
            Report = report,
            Columns = model.Names,
        }.With(model.Features);
        switch (model.Model)
        {
            case LinearPredictor linear:
                AddNumber(LinearGraph.Add(graph, features, linear.Model));
                break;
            case LinearClassPredictor linear:
                var (places, probabilities) = LinearGraph.Add(graph, features, linear.Model);
                AddClasses(places, probabilities, linear.Model.Classes);
                document = document with { Loss = linear.Model.Loss, Present = linear.Model.Classes };
                break;
            case SupportPredictor support:
                AddNumber(SupportGraph.Add(graph, features, model.Features.Width, support.Model));
                document = document with { Kernel = support.Model.Functions.Kernel };
                break;
            case SupportClassPredictor support:
                (places, var order) = SupportGraph.Add(graph, features, support.Model);
                AddClasses(places, null, SupportGraph.Present(support.Model.Rows));
                document = document with { Kernel = support.Model.Functions.Kernel, Rows = support.Model.Rows, Order = order };
                break;
            case TreePredictor trees:
                AddNumber(TreeGraph.Add(graph, features, trees.Model));
                break;
            case TreeClassPredictor trees:
                AddMostProbable(TreeGraph.Add(graph, features, trees.Model), trees.Model.Trees[0].Outputs);
                document = document with { Outputs = trees.Model.Trees[0].Outputs };
                break;
            case BoostingPredictor boosting:
                AddScores(BoostingGraph.Add(graph, features, boosting.Model), boosting.Model.Loss.Classes);
                document = document with { Boosting = boosting.Model.Loss };
                break;
            case NetworkPredictor network:
                AddNetwork(network);
                document = document with { Network = network.Shape, Layout = network.State.Layout, Weights = network.State.Weights.Length };
                break;
            case ClusterPredictor clusters:
                (places, var distances) = ReducerGraph.AddClusters(graph, features, clusters.Model);
                AddClasses(places, null, [.. Enumerable.Range(0, model.Classes.Length)]);
                graph.AddOutput("distances", distances, OnnxType.Double, model.Classes.Length);
                break;
            case TransformPredictor pca:
                graph.AddOutput("components", ReducerGraph.Add(graph, features, pca.Model), OnnxType.Double, pca.Outputs.Length);
                break;
            default:
                throw new NotSupportedException($"{model.Model.GetType().Name} cannot be exported to ONNX.");
        }
        return graph.ToFile(new Dictionary<string, string> { [Key] = JsonSerializer.Serialize(document, Options) });

        void AddNumber(string number) => graph.AddOutput("prediction", number, OnnxType.Double, 1);

        void AddScores(string scores, int[] present)
        {
            if (present.Length == 0)
            {
                AddNumber(scores);
                return;
            }
            var best = graph.Add("ArgMax", [scores], OnnxAttribute.Of("axis", 1), OnnxAttribute.Of("keepdims", 0));
            AddClasses(best, graph.Add("Softmax", [scores], OnnxAttribute.Of("axis", 1)), present);
        }

        void AddNetwork(NetworkPredictor network)
        {
            var state = graph.AddConstant(State, (float[])[.. network.State.Weights, .. network.State.Buffers]);
            if (report.LayerWithoutOnnx is not null)
            {
                graph.AddOutput("features", features, OnnxType.Double, network.Shape.Features);
                return;
            }

            var outputs = graph.Cast(network.Network.AddTo(graph, graph.Cast(features, OnnxType.Single), state), OnnxType.Double);
            if (network.Shape.Classes == 0)
                AddNumber(outputs);
            else
                AddMostProbable(graph.Add("Softmax", [outputs], OnnxAttribute.Of("axis", 1)), network.Shape.Classes);
        }

        void AddMostProbable(string probabilities, int classes) =>
            AddClasses(
                graph.Add("ArgMax", [probabilities], OnnxAttribute.Of("axis", 1), OnnxAttribute.Of("keepdims", 0)),
                probabilities,
                [.. Enumerable.Range(0, classes)]);

        void AddClasses(string places, string? probabilities, int[] present)
        {
            var names = graph.AddConstant([.. present.Select(number => model.Classes[number])]);
            graph.AddOutput("label", graph.Add("Gather", [names, places]), OnnxType.Text, null);
            if (probabilities is not null)
                graph.AddOutput("probabilities", probabilities, OnnxType.Double, present.Length);
        }
    }

    /// <summary>Reads a model that was trained here.</summary>
    /// <exception cref="TableException">Another program made the file, it is damaged, or a later version of Cluster wrote it.</exception>
    public static (StoredModel Model, ModelReport Report) Open(byte[] bytes, NetworkRegistry networks) =>
        Read(bytes, networks)
            ?? throw new TableException(
                "Another program made this ONNX file. Publish it with cluster.Models.PublishAsync to predict with it.");

    /// <summary>Reads a model; null if the file is an ONNX model that another program made.</summary>
    /// <exception cref="TableException">The file is damaged, or a later version of Cluster wrote it.</exception>
    public static (StoredModel Model, ModelReport Report)? Read(byte[] bytes, NetworkRegistry networks)
    {
        try
        {
            var file = OnnxFile.Read(bytes);
            ExternalData.ThrowIfAny(bytes);
            if (!file.Metadata.TryGetValue(Key, out var json))
                return null;
            var document = JsonSerializer.Deserialize<ModelDocument>(json, Options)!;
            if (document.Format > ModelDocument.NewestFormat)
                throw new TableException("A later version of Cluster saved this model. Update the silos to use it.");
            var report = document.Report;
            return (
                new StoredModel(
                    report.Target, [.. report.Classes], document.Columns, document.Preparation(), ReadPredictor(file, document, networks)),
                report);
        }
        catch (Exception e) when (e is InvalidDataException or JsonException)
        {
            throw new TableException($"The model cannot be read: {e.Message}", e);
        }
    }

    private static Predictor ReadPredictor(OnnxFile file, ModelDocument document, NetworkRegistry networks)
    {
        var report = document.Report;
        var width = report.Features.Count;
        LinearModel[] functions =
            [.. report.Coefficients.Zip(report.Intercepts, (coefficients, intercept) => new LinearModel([.. coefficients], intercept))];
        return document.Kind switch
        {
            nameof(LinearPredictor) => new LinearPredictor(functions[0]),
            nameof(LinearClassPredictor) => new LinearClassPredictor(new LinearClassifier(document.Loss, document.Present!, functions)),
            nameof(SupportPredictor) => new SupportPredictor(SupportGraph.ReadRegressor(file, document.Kernel, width)),
            nameof(SupportClassPredictor) =>
                new SupportClassPredictor(SupportGraph.ReadClassifier(file, document.Kernel, width, document.Rows!, document.Order!)),
            nameof(TreePredictor) => new TreePredictor(new TreeRegressor(TreeGraph.Read(file, 0), width)),
            nameof(TreeClassPredictor) => new TreeClassPredictor(new TreeClassifier(TreeGraph.Read(file, document.Outputs), width)),
            nameof(BoostingPredictor) when document.Preparation() is var features =>
                new BoostingPredictor(BoostingGraph.Read(file, document.Boosting!, features.CategoriesOf), []),
            nameof(ClusterPredictor) => new ClusterPredictor((Centroids)ReducerFitting.Read(nameof(Centroids), report)),
            nameof(TransformPredictor) => new TransformPredictor(ReducerFitting.Read(nameof(Projection), report)),
            nameof(NetworkPredictor) when file.Singles(State) is var state =>
                new NetworkPredictor(
                    networks,
                    document.Network!,
                    new NetworkState(document.Layout!, state[..document.Weights], state[document.Weights..]),
                    [.. report.LossCurve]),
            _ => throw new TableException(
                $"This version of Cluster does not know models of type {document.Kind}. Update the silos to use it."),
        };
    }
}
