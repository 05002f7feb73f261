using Cluster.Learning.Media;
using Cluster.Learning.Running;
using Cluster.Silo.Compute;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Hosting;

/// <summary>Extension methods that add decoders of images and sounds to a silo.</summary>
public static class MediaSiloBuilderExtensions
{
    /// <summary>
    /// Adds the decoders that <c>ReadImagesAsync</c>, <c>ReadSoundsAsync</c> and the models of such tables need. Call it on every silo.
    /// </summary>
    public static ISiloBuilder AddMedia(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(new WorkerPackage(AddMedia));
        builder.Services.AddSingleton<MediaDecoders>(new Decoders());
        return builder.AddClusterLearning();
    }

    private sealed class Decoders : MediaDecoders
    {
        public override void ThrowIfMissing()
        {
        }

        public override float[] Decode(byte[] file, MediaFormat format, List<string> warnings) => format is ImageFormat image
            ? ImageDecoder.Decode(file, image, warnings)
            : SoundDecoder.Decode(file, (SoundFormat)format, warnings);
    }
}
