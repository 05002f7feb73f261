// Learns to classify images from a folder with a subfolder for each class. Without --folder, it draws some shapes first. The sample
// hosts its own silo, because the decoders are an optional package.
using Cluster;
using Cluster.Learning;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using SkiaSharp;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Error).AddFilter("Orleans", LogLevel.Error); // keep logs out of the sample's output
var data = Directory.CreateTempSubdirectory("cluster-images-").FullName;
builder.UseOrleans(silo => silo.AddCluster().UseSqlite(Path.Combine(data, "silo")).AddMedia());
using var host = builder.Build();
await host.StartAsync();
var cluster = host.Services.GetRequiredService<ClusterClient>();

var folder = Path.GetFullPath(builder.Configuration["folder"] ?? DrawShapes(Path.Combine(data, "shapes")));
var images = await cluster.Learning.ReadImagesAsync(folder, new ImageOptions { Width = 16, Height = 16 });
Console.WriteLine($"{images.Rows} images of {string.Join(", ", images.Schema.Find("label").Categories)}");
foreach (var warning in images.Warnings)
    Console.WriteLine($"warning: {warning}");

var (train, test) = images.StratifiedSplit("label", testSize: 0.2, randomState: 42);
var model = await new RandomForestClassifier { RandomState = 42 }.FitAsync(train, "label");
Console.WriteLine($"{(await model.ScoreAsync(test)).Score:P0} of {test.Rows} unseen images are recognized.");
Console.WriteLine($"The prediction for each is in {(await model.PredictToFileAsync(test, Path.Combine(data, "predictions.csv"))).Path}.");

// A published model takes the content of a file, and prepares it as in training.
await cluster.Models.PublishAsync("images", model);
var prediction = await cluster.Models.PredictAsync("images", new { image = Draw("ring", new Random(2)) });
Console.WriteLine($"A new drawing of a ring is taken for: {prediction.Label}");
await host.StopAsync();

static string DrawShapes(string folder)
{
    var random = new Random(1);
    foreach (var shape in new[] { "cross", "ring", "square" })
    {
        Directory.CreateDirectory(Path.Combine(folder, shape));
        for (var number = 0; number < 150; number++)
            File.WriteAllBytes(Path.Combine(folder, shape, $"{number}.png"), Draw(shape, random));
    }

    return folder;
}

static byte[] Draw(string shape, Random random)
{
    using var bitmap = new SKBitmap(64, 64);
    using var canvas = new SKCanvas(bitmap);
    using var pen = new SKPaint { Color = SKColor.FromHsv(random.Next(360), 100, 60), IsStroke = true, StrokeWidth = 5 };
    canvas.Clear(SKColors.White);
    canvas.Translate(random.Next(28, 37), random.Next(28, 37));
    canvas.Scale(1 + random.NextSingle() / 4);
    if (shape == "ring")
        canvas.DrawCircle(0, 0, 18, pen);
    else if (shape == "square")
        canvas.DrawRect(-18, -18, 36, 36, pen);
    else
        canvas.DrawPoints(SKPointMode.Lines, [new(-18, 0), new(18, 0), new(0, -18), new(0, 18)], pen);

    using var png = bitmap.Encode(SKEncodedImageFormat.Png, 100);
    return png.ToArray();
}
