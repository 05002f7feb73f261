namespace Cluster.Learning;

/// <summary>
/// Describes how an image is converted to a tensor of shape (channels, height, width). The result matches torchvision's <c>Resize</c>,
/// <c>ToTensor</c> and <c>Normalize</c>.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ImageOptions")]
public sealed record ImageOptions
{
    /// <summary>Gets the options that most of torchvision's ImageNet models expect: the central 224 by 224 pixels, normalized.</summary>
    public static ImageOptions ImageNet { get; } =
        new() { Width = 224, Height = 224, ShorterSide = 256, Mean = [0.485, 0.456, 0.406], Std = [0.229, 0.224, 0.225] };

    /// <summary>Gets the width in pixels. The default is 32.</summary>
    [Id(0)]
    public int Width { get; init; } = 32;

    /// <summary>Gets the height in pixels. The default is 32.</summary>
    [Id(1)]
    public int Height { get; init; } = 32;

    /// <summary>Gets whether there is one channel, instead of red, green and blue.</summary>
    [Id(2)]
    public bool Grayscale { get; init; }

    /// <summary>
    /// Gets the length to which the shorter side is scaled before the center is cropped. By default, the whole image is stretched.
    /// </summary>
    [Id(3)]
    public int? ShorterSide { get; init; }

    /// <summary>Gets the mean to subtract from the values, which range from 0 to 1: one number, or one per channel.</summary>
    [Id(4)]
    public IReadOnlyList<double> Mean { get; init; } = [0];

    /// <summary>Gets the standard deviation by which the values are then divided: one number, or one per channel.</summary>
    [Id(5)]
    public IReadOnlyList<double> Std { get; init; } = [1];
}
