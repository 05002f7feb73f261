using System.Runtime.InteropServices;
using Cluster.Learning.Running;
using SkiaSharp;

namespace Cluster.Learning.Media;

/// <summary>Decodes an image with Skia and converts it to normalized values.</summary>
internal static class ImageDecoder
{
    private const int MaxPixels = 100_000_000;
    private const int MaxSideLength = 65_535;

    /// <inheritdoc cref="MediaDecoders.Decode"/>
    public static float[] Decode(byte[] file, ImageFormat format, List<string> warnings)
    {
        using var data = SKData.CreateCopy(file);
        using var codec = Open(file, data);
        // Without a color space, Skia leaves the stored values as they are, as Pillow does.
        var info = new SKImageInfo(codec.Info.Width, codec.Info.Height, SKColorType.Rgba8888, SKAlphaType.Unpremul);
        if ((long)info.Width * info.Height > MaxPixels || Math.Max(info.Width, info.Height) > MaxSideLength)
        {
            throw new InvalidDataException(
                $"has {info.Width:N0} by {info.Height:N0} pixels. The limit is {MaxPixels:N0} in all, and {MaxSideLength:N0} on a side.");
        }
        using var bitmap = new SKBitmap(info, SKBitmapAllocFlags.ZeroPixels);
        if (codec.GetPixels(info, bitmap.GetPixels()) != SKCodecResult.Success
            || (codec.EncodedFormat == SKEncodedImageFormat.Jpeg && !ImageHeaders.JpegEnds(file)))
        {
            throw new InvalidDataException("is damaged or incomplete.");
        }

        var pixels = bitmap.GetPixelSpan();
        if (codec.FrameCount > 1 || !ImageHeaders.PngChunk(file, "acTL"u8).IsEmpty)
            warnings.Add("is animated. Only the first frame is read.");
        if (ImageHeaders.PngChunk(file, "IHDR"u8) is { Length: > 8 } header && header[8] == 16)
            warnings.Add("has 16 bits per channel. Only the upper 8 are read.");
        if (!codec.Info.IsOpaque && PutOnWhite(pixels))
            warnings.Add("has transparent pixels. They are put on white.");
        if (format.Mean.Length == 1)
            MakeGray(pixels);
        return Normalize(ImageResizer.Resize(MemoryMarshal.Cast<byte, uint>(pixels), Upright(codec, file), format), format);
    }

    // Skia has other decoders, such as one for raw photos. Checking the signature keeps files from reaching them.
    private static SKCodec Open(byte[] file, SKData data) =>
        file is [0xFF, 0xD8, 0xFF, ..] or [0x89, (byte)'P', ..] || file.StartsWith("RIFF"u8) || file.StartsWith("GIF8"u8)
            || file.StartsWith("BM"u8)
            ? SKCodec.Create(data) ?? throw new InvalidDataException("is damaged or incomplete.")
            : throw new InvalidDataException("is not a JPEG, PNG, WebP, GIF or BMP file.");

    // Cameras store pixels in the sensor's orientation and record the rotation in EXIF.
    private static PixelGrid Upright(SKCodec codec, byte[] file)
    {
        var (width, height) = (codec.Info.Width, codec.Info.Height);
        var (right, bottom) = (width - 1, (height - 1) * width);
        return (ImageHeaders.PngOrigin(file) ?? codec.EncodedOrigin) switch
        {
            SKEncodedOrigin.TopRight => new(width, height, right, -1, width),
            SKEncodedOrigin.BottomRight => new(width, height, bottom + right, -1, -width),
            SKEncodedOrigin.BottomLeft => new(width, height, bottom, 1, -width),
            SKEncodedOrigin.LeftTop => new(height, width, 0, width, 1),
            SKEncodedOrigin.RightTop => new(height, width, bottom, -width, 1),
            SKEncodedOrigin.RightBottom => new(height, width, bottom + right, -width, -1),
            SKEncodedOrigin.LeftBottom => new(height, width, right, width, -1),
            _ => new(width, height, 0, 1, width),
        };
    }

    private static bool PutOnWhite(Span<byte> pixels)
    {
        var changed = false;
        for (var i = 0; i < pixels.Length; i += 4)
        {
            var alpha = pixels[i + 3];
            if (alpha == 255)
                continue;
            changed = true;
            foreach (ref var value in pixels.Slice(i, 3))
                value = (byte)((value * alpha + 255 * (255 - alpha) + 127) / 255);
        }
        return changed;
    }

    // The luma of ITU-R 601, in units of 1/65,536, replaces red.
    private static void MakeGray(Span<byte> pixels)
    {
        for (var i = 0; i < pixels.Length; i += 4)
            pixels[i] = (byte)((pixels[i] * 19_595 + pixels[i + 1] * 38_470 + pixels[i + 2] * 7_471 + 32_768) >> 16);
    }

    private static float[] Normalize(uint[] pixels, ImageFormat format)
    {
        var values = new float[format.Values];
        for (var channel = 0; channel < format.Mean.Length; channel++)
        {
            var (mean, deviation) = ((float)format.Mean[channel], (float)format.Std[channel]);
            for (var i = 0; i < pixels.Length; i++)
                values[channel * pixels.Length + i] = ((byte)(pixels[i] >> (8 * channel)) / 255f - mean) / deviation;
        }
        return values;
    }
}
