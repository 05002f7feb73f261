using Cluster.Learning.Onnx;
using Cluster.Learning.Serving;
using Cluster.Silo.Compute;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Hosting;

/// <summary>Extension methods that add ONNX Runtime to a silo.</summary>
public static class OnnxModelsSiloBuilderExtensions
{
    /// <summary>
    /// Enables this silo to serve published models from scikit-learn, PyTorch, TensorFlow and other tools, using ONNX Runtime. Models
    /// trained by the cluster do not need this.
    /// </summary>
    public static ISiloBuilder AddOnnxModels(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(new WorkerPackage(AddOnnxModels));
        builder.Services.TryAddSingleton<IOnnxRuntime, OnnxRuntime>();
        return builder;
    }
}
