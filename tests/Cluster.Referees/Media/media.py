"""Writes folders of images and sounds, and compares the cluster's numbers with those of Pillow and SciPy."""
import csv, json, os, shutil, sys, wave
import numpy
from PIL import Image, ImageOps
from PIL.PngImagePlugin import PngInfo

random = numpy.random.default_rng(1)


def at(path):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    return path


def noise(width=47, height=31, channels=3):
    return Image.fromarray(random.integers(0, 256, (height, width, channels), 'uint8'))


def truncate(source, target):
    with open(source, 'rb') as whole, open(at(target), 'wb') as part:
        part.write(whole.read(os.path.getsize(source) * 2 // 3 | 1))


def write_images():
    for name in ['a.png', 'B.JPG', 'a.bmp', 'a.gif', 'a.webp', 'größe, 猫.png']:
        noise().save(at(f'images/{name}'))
    for mode in ['1', 'L', 'P']:
        noise().convert(mode).save(f'images/mode-{mode}.png')
    for mode in ['L', 'CMYK']:
        noise().convert(mode).save(f'images/mode-{mode}.jpg')
    for turn in range(1, 9):
        exif = Image.Exif()
        exif.endian, exif[0x10F], exif[0x112] = '<>'[turn % 2], 'camera', turn
        for kind in ['jpg', 'webp', 'png']:
            noise().save(f'images/turned-{turn}.{kind}', exif=exif)
    linear = PngInfo()
    linear.add(b'gAMA', (100000).to_bytes(4))
    noise().save('images/gamma.png', pnginfo=linear)
    noise(640, 480).save('images/progressive.jpg', progressive=True)
    noise(1, 3).save('images/png-in-disguise.jpg', 'PNG')
    noise(channels=4).save('images/transparent.png')
    noise().convert('P').save('images/transparent.gif', transparency=60)
    for kind in ['gif', 'png']:
        noise().save(f'images/animated.{kind}', save_all=True, append_images=[noise()])
    Image.fromarray(random.integers(0, 65536, (9, 9), 'uint16')).save('images/deep.png')

    for name in ['a.png', 'B.JPG', 'a.bmp', 'a.gif', 'a.webp', 'progressive.jpg']:
        truncate(f'images/{name}', f'bad/{name}')
    noise().save('bad/scan.tif')
    Image.new('1', (10001, 10000)).save('bad/huge.png')
    open('bad/empty.png', 'w').close()

    for color in ['red', 'green', 'blue']:
        for number in range(30):
            Image.blend(noise(), Image.new('RGB', (47, 31), color), 0.5).save(at(f'colors/{color}/{number}.jpg'))


def write_sounds():
    from scipy.io import wavfile
    for width, rate, channels in [(1, 8000, 1), (2, 16000, 1), (2, 44100, 2), (3, 48000, 2), (4, 22050, 3)]:
        with wave.open(at(f'sounds/pcm-{width}-{rate}.wav'), 'wb') as file:
            file.setparams((channels, width, rate, 0, 'NONE', ''))
            file.writeframes(random.bytes(2001 * width * channels))
    for kind in ['float32', 'float64']:
        wavfile.write(f'sounds/{kind}.wav', 11025, random.uniform(-1, 1, 900).astype(kind))
    truncate('sounds/pcm-2-44100.wav', 'truncated/a.wav')
    wavfile.write(at('bad/nan.wav'), 8000, numpy.float32([0, numpy.nan]))
    wavfile.write('bad/none.wav', 8000, numpy.int16([]))
    wavfile.write('bad/wide.wav', 8000, numpy.int64([1, 2]))
    shutil.copy('images/a.png', 'bad/song.mp3')
    for name, hertz in [('high', 2000), ('low', 300)]:
        for number in range(5):
            wavfile.write(at(f'tones/{name}/{number}.wav'), 8000, numpy.sin(numpy.arange(900) * (hertz + number) * numpy.pi / 4000))


def write_models():
    """Each returns its input, or a sample of it."""
    from onnx import helper, numpy_helper, save
    shapes = {'any': ['n', 'c', 'h', 'w'], 'last': [1, 9, 12, 3], 'imagenet': ['n', 3, 224, 224], 'wave': ['n', 't'], 'mel': ['n', 40, 't']}
    for name, shape in shapes.items():
        sample = {'start': 0, 'end': 1 << 30, 'axis': 1, 'step': 499 if name == 'imagenet' else 1}
        graph = helper.make_graph(
            [helper.make_node('Flatten', ['x'], ['flat']), helper.make_node('Slice', ['flat', *sample], ['y'])], name,
            [helper.make_tensor_value_info('x', 1, shape)], [helper.make_tensor_value_info('y', 1, None)],
            [numpy_helper.from_array(numpy.int64([value]), key) for key, value in sample.items()])
        save(helper.make_model(graph, ir_version=8, opset_imports=[helper.make_opsetid('', 17)]), f'{name}.onnx')


def image(path, model):
    picture = ImageOps.exif_transpose(Image.open(path))
    if picture.mode == 'I;16':
        picture = Image.fromarray(numpy.uint8(numpy.array(picture) >> 8))
    picture = Image.alpha_composite(Image.new('RGBA', picture.size, 'white'), picture.convert('RGBA')).convert('RGB')
    if model != 'imagenet':
        return numpy.array(picture.convert('L' if model == 'any' else 'RGB').resize((12, 9), Image.BILINEAR)) / 255
    picture = picture.resize([256 * side // min(picture.size) for side in picture.size], Image.BILINEAR)
    left, top = [round((side - 224) / 2) for side in picture.size]
    values = numpy.array(picture.crop((left, top, left + 224, top + 224))) / 255
    return ((values - [0.485, 0.456, 0.406]) / [0.229, 0.224, 0.225]).transpose(2, 0, 1).ravel()[::499]


def sound(path, model):
    from scipy import signal
    from scipy.io import wavfile
    rate, stored = wavfile.read(path)
    samples = stored if stored.dtype.kind == 'f' else stored / 2.0 ** (8 * stored.itemsize - 1) - (stored.dtype.kind == 'u')
    samples = signal.resample_poly(samples.reshape(len(samples), -1).mean(1), 16000, rate)
    samples = numpy.pad(samples, (0, 1600))[:1600]
    if model == 'wave':
        return samples
    hertz, _, spectrum = signal.stft(samples, 16000, 'hann', 512, 256, boundary=None, padded=False)
    edges = 700 * (10 ** (numpy.linspace(0, 2595 * numpy.log10(1 + 8000 / 700), 42) / 2595) - 1)
    return numpy.log([numpy.interp(hertz, edges[band:band + 3], [0, 1, 0]) for band in range(40)] @ abs(256 * spectrum) ** 2 + 1e-6)


def differences(folder, models):
    for model in models:
        with open(f'{model}.csv') as file:
            ours = {row[0]: numpy.float64(row[1:]) for row in list(csv.reader(file))[1:]}
        for name in os.listdir(folder):
            error = abs((image if folder == 'images' else sound)(f'{folder}/{name}', model).ravel() - ours[name]).max()
            if not error < (2e-3 if model == 'mel' else 1e-6):
                yield f'{model}, {name}: {error:.2g}'


os.chdir(sys.argv[1])
if len(sys.argv) == 2:
    write_images()
    write_sounds()
    write_models()
else:
    print(json.dumps('\n'.join(differences(sys.argv[2], sys.argv[3:]))))
