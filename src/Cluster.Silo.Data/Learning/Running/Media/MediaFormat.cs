using System.Text.Json.Serialization;
using Cluster.Formats;

namespace Cluster.Learning.Running;

/// <summary>How a file is decoded to a tensor. Models store the format, so its meaning must never change.</summary>
/// <param name="Column">The name of the table's column and of the model's input.</param>
/// <param name="Shape">The tensor shape of one file.</param>
[JsonDerivedType(typeof(ImageFormat), "image"), JsonDerivedType(typeof(SoundFormat), "sound")]
internal abstract record MediaFormat(string Column, int[] Shape)
{
    private const int MaxValues = 3 * 512 * 512;

    /// <summary>The number of values per file.</summary>
    public int Values => Shape.Aggregate((product, size) => product * size);

    /// <summary>The call that reads a folder in this format, with all options.</summary>
    public abstract string Describe();

    /// <summary>Throws if the table's format differs from the model's. Null means ordinary columns.</summary>
    public static void CheckSame(MediaFormat? model, MediaFormat? table)
    {
        const string Columns = "a table of columns";
        if (model?.Describe() != table?.Describe())
        {
            throw new TableException(
                $"The model was trained on {model?.Describe() ?? Columns}, and is given {table?.Describe() ?? Columns}. Read both alike.");
        }
    }

    protected static void Check(bool holds, string otherwise)
    {
        if (!holds)
            throw new TableException(otherwise);
    }

    protected static void CheckSize(double values, string options) => Check(
        values <= MaxValues, $"Each file would become {values:N0} numbers, and the limit is {MaxValues:N0}. Lower {options}.");
}

/// <summary>Validated <see cref="ImageOptions"/>, with a mean and a standard deviation for each channel.</summary>
internal sealed record ImageFormat(int Width, int Height, int? ShorterSide, double[] Mean, double[] Std)
    : MediaFormat("image", [Mean.Length, Height, Width])
{
    public static ImageFormat Of(ImageOptions options)
    {
        var (width, height, channels) = (options.Width, options.Height, options.Grayscale ? 1 : 3);
        Check(width is >= 1 and <= 2048 && height is >= 1 and <= 2048, $"Width and Height are {width} and {height}. Give 1 to 2,048.");
        CheckSize(width * height * channels, "Width and Height");
        Check(
            options.ShorterSide is not { } side || (side >= Math.Max(width, height) && side <= 2048),
            $"ShorterSide is {options.ShorterSide}. Give {Math.Max(width, height)} to 2,048, so that Width and Height fit into the image.");
        return new(width, height, options.ShorterSide, PerChannel(options.Mean, "Mean", -1e6), PerChannel(options.Std, "Std", 1e-6));

        double[] PerChannel(IReadOnlyList<double>? values, string name, double least) =>
            (values?.Count == 1 || values?.Count == channels) && values.All(value => value >= least && value <= 1e6)
                ? [.. Enumerable.Range(0, channels).Select(channel => values[channel % values.Count])]
                : throw new TableException($"{name} needs one number, or one for each channel, from {least:0.######} to a million.");
    }

    public override string Describe() =>
        $"ReadImagesAsync with Width = {Width}, Height = {Height}, {(Mean.Length == 1 ? "Grayscale = true, " : "")}"
        + (ShorterSide is { } side ? $"ShorterSide = {side}, " : "")
        + $"Mean = [{string.Join(", ", Mean.Select(Scores.Text))}], Std = [{string.Join(", ", Std.Select(Scores.Text))}]";
}

/// <summary>Validated <see cref="SoundOptions"/>.</summary>
internal sealed record SoundFormat(int SampleRate, int Samples, int MelBands)
    : MediaFormat("sound", MelBands == 0 ? [Samples] : [MelBands, 1 + (Samples - Frame) / Hop])
{
    public const int Frame = 512;
    public const int Hop = 256;
    public const int LowestRate = 1_000;
    public const int HighestRate = 384_000;

    public static SoundFormat Of(SoundOptions options)
    {
        var (rate, samples) = (options.SampleRate, Math.Round(options.Seconds * options.SampleRate));
        Check(rate is >= LowestRate and <= HighestRate, $"SampleRate is {rate}. Give {LowestRate:N0} to {HighestRate:N0}.");
        Check(options.MelBands is >= 0 and <= 128, $"MelBands is {options.MelBands}. Give 0 to 128.");
        Check(samples >= Frame && options.Seconds <= 60, $"Seconds is {options.Seconds}. Give {(double)Frame / rate} to 60.");
        var format = new SoundFormat(rate, (int)samples, options.MelBands);
        CheckSize(format.Values, "Seconds or SampleRate");
        return format;
    }

    public override string Describe() =>
        $"ReadSoundsAsync with Seconds = {Scores.Text((double)Samples / SampleRate)}, SampleRate = {SampleRate}, MelBands = {MelBands}";
}
