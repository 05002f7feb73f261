using Cluster.Learning.Serving;
using Microsoft.ML.OnnxRuntime;

namespace Cluster.Learning.Onnx;

/// <summary>Runs ONNX models with ONNX Runtime. The native library is loaded with the first model.</summary>
internal sealed class OnnxRuntime : IOnnxRuntime
{
    public ServedModel Load(byte[] file, OnnxOptions options)
    {
        try
        {
            using var settings = new SessionOptions();
            // Threads that wait for the next operation would keep a processor busy.
            settings.AddSessionConfigEntry("session.intra_op.allow_spinning", "0");
            // The session is never disposed, because a prediction may still be using it. Its finalizer frees the memory.
            return new ServedOnnxModel(new InferenceSession(file, settings), file, options);
        }
        catch (OnnxRuntimeException e) when (e.Message.Contains("Failed to construct locale", StringComparison.Ordinal))
        {
            throw new LearningFailedException(
                "The model needs a locale that this silo lacks; by default en_US.UTF-8. Install it on all silos, or export the model with "
                + $"skl2onnx's option locale='C': options={{TfidfVectorizer: {{'locale': 'C'}}}}. ONNX Runtime reports: {e.Message}");
        }
        catch (OnnxRuntimeException e)
        {
            throw new LearningFailedException($"ONNX Runtime cannot load the model: {e.Message}");
        }
    }
}
