using Cluster.Learning.Running;
using Microsoft.ML.OnnxRuntime;
using Microsoft.ML.OnnxRuntime.Tensors;

namespace Cluster.Learning.Onnx;

/// <summary>Lays out decoded images or sounds as a model's input declares it.</summary>
internal static class MediaTensor
{
    /// <exception cref="LearningFailedException">The input has another shape or type.</exception>
    public static NamedOnnxValue Of(string name, NodeMetadata input, float[][] rows, MediaFormat format)
    {
        var (shape, count) = (format.Shape, format.Values);
        List<int[]> inOrder = [shape];
        if (format is SoundFormat)
            inOrder.AddRange([[1, .. shape], [.. shape, 1]]);
        if (shape is [1, _, _])
            inOrder.Add(shape[1..]);
        // A flat input of variable length expects a waveform, and would mistake a spectrogram for one.
        if (input.Dimensions is [_, > 0])
            inOrder.Add([count]);

        // TensorFlow has the channels or bands last.
        var (fitting, channels) = inOrder.Find(Fits) is { } found ? (found, 1) : ([.. shape[1..], shape[0]], shape[0]);
        if (!Fits(fitting) || input.ElementDataType != TensorElementType.Float)
        {
            var sizes = input.Dimensions.Select(size => size < 0 ? "any" : $"{size}");
            throw new LearningFailedException(
                $"The model takes {input.ElementDataType} ({string.Join(", ", sizes)}), and the {format.Column}s are "
                + $"Float (any, {string.Join(", ", shape)}). Read the folder with other options, or export the model with such an input.");
        }

        var (values, next) = (new float[rows.Length * count], 0);
        foreach (var row in rows)
        {
            for (int place = 0, places = count / channels; place < places; place++)
            {
                for (var channel = 0; channel < channels; channel++)
                    values[next++] = row[channel * places + place];
            }
        }
        return NamedOnnxValue.CreateFromTensor(name, new DenseTensor<float>(values, [rows.Length, .. fitting]));

        bool Fits(int[] sizes) => input.Dimensions is [< 0 or 1, .. var wanted] && wanted.Length == sizes.Length
            && wanted.Zip(sizes).All(size => size.First < 0 || size.First == size.Second);
    }
}
