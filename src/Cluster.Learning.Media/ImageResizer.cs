using Cluster.Learning.Running;

namespace Cluster.Learning.Media;

/// <summary>The pixel layout of an upright image: (x, y) is at <c>First + x * Right + y * Down</c>.</summary>
internal readonly record struct PixelGrid(int Width, int Height, int First, int Right, int Down);

/// <summary>
/// Scales with a triangle filter that widens as the image shrinks. It rounds where Pillow's bilinear filter does, with which most models
/// were trained, and its integer sums are the same on every processor.
/// </summary>
internal static class ImageResizer
{
    private const int Bits = 22;
    private const int Half = 1 << (Bits - 1);

    /// <summary>Returns the pixels at the format's size, in row-major order. Red is a pixel's lowest byte.</summary>
    public static uint[] Resize(ReadOnlySpan<uint> pixels, PixelGrid grid, ImageFormat format)
    {
        var (width, height, shorter) = (format.Width, format.Height, Math.Min(grid.Width, grid.Height));
        var across = Filters(grid.Width, format.ShorterSide * grid.Width / shorter ?? width, width);
        var down = Filters(grid.Height, format.ShorterSide * grid.Height / shorter ?? height, height);
        var (narrow, result) = (new uint[grid.Height * width], new uint[height * width]);
        for (var y = down[0].First; y < down[^1].First + down[^1].Weights.Length; y++)
        {
            for (var x = 0; x < width; x++)
                narrow[y * width + x] = across[x].Apply(pixels, grid.First + y * grid.Down, grid.Right);
        }

        for (var y = 0; y < height; y++)
        {
            for (var x = 0; x < width; x++)
                result[y * width + x] = down[y].Apply(narrow, x, width);
        }
        return result;
    }

    // The filters for the pixels of a scaled line that remain after the center crop.
    private static Filter[] Filters(int length, int scaled, int kept)
    {
        var scale = (double)length / scaled;
        var radius = Math.Max(1, scale);
        return [.. Enumerable.Range((int)Math.Round((scaled - kept) / 2.0), kept).Select(place =>
        {
            var center = (place + 0.5) * scale;
            var first = Math.Max(0, (int)(center - radius + 0.5));
            var weights = new double[Math.Min(length, (int)(center + radius + 0.5)) - first];
            for (var i = 0; i < weights.Length; i++)
                weights[i] = Math.Max(0, 1 - Math.Abs(first + i + 0.5 - center) / radius);
            var sum = weights.Sum();
            return new Filter(first, Array.ConvertAll(weights, weight => (int)(weight / sum * (1 << Bits) + 0.5)));
        })];
    }

    private readonly record struct Filter(int First, int[] Weights)
    {
        public uint Apply(ReadOnlySpan<uint> pixels, int line, int step)
        {
            var (red, green, blue, place) = (Half, Half, Half, line + First * step);
            foreach (var weight in Weights)
            {
                var pixel = pixels[place];
                red += (byte)pixel * weight;
                green += (byte)(pixel >> 8) * weight;
                blue += (byte)(pixel >> 16) * weight;
                place += step;
            }
            return (uint)(Math.Min(255, red >> Bits) | Math.Min(255, green >> Bits) << 8 | Math.Min(255, blue >> Bits) << 16);
        }
    }
}
