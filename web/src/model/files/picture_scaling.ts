// Scales pictures down to small JPEGs, which are upright and have no metadata. The functions return undefined
// if the browser cannot decode the picture, or if the JPEG does not fit into one chunk.
import { kChunk_bytes } from '../common/file_types';
import { backgroundFor } from './picture_content';

const kPreview_px = 800;
const kAvatar_px = 256;

export interface Scaled {
  readonly jpeg: Blob;
  readonly width: number; // `width` and `height` are those of the original.
  readonly height: number;
}

// Scales the picture to cover the frame, centered and cropped.
async function scale(
  picture: Blob,
  frameFor: (width: number, height: number) => readonly [number, number],
): Promise<Scaled | undefined> {
  try {
    const bitmap = await createImageBitmap(picture);
    const { width, height } = bitmap;
    const [frameWidth, frameHeight] = frameFor(width, height);
    const canvas = new OffscreenCanvas(frameWidth, frameHeight);
    const graphics = canvas.getContext('2d');
    if (!graphics) return undefined;
    const factor = Math.max(frameWidth / width, frameHeight / height);
    graphics.imageSmoothingQuality = 'high';
    graphics.drawImage(
      bitmap,
      (frameWidth - width * factor) / 2,
      (frameHeight - height * factor) / 2,
      width * factor,
      height * factor,
    );
    bitmap.close();
    // JPEG has no transparency, so the picture is put on a background.
    graphics.globalCompositeOperation = 'destination-over';
    graphics.fillStyle = backgroundFor(graphics.getImageData(0, 0, frameWidth, frameHeight).data);
    graphics.fillRect(0, 0, frameWidth, frameHeight);
    for (const quality of [0.85, 0.6, 0.3]) {
      const jpeg = await canvas.convertToBlob({ type: 'image/jpeg', quality });
      if (jpeg.size <= kChunk_bytes) return { jpeg, width, height };
    }
  } catch {
    // The picture cannot be decoded, so it is treated as an ordinary file.
  }
  return undefined;
}

export const previewOf = (picture: Blob): Promise<Scaled | undefined> =>
  scale(picture, (width, height) => {
    const factor = Math.min(1, kPreview_px / Math.max(width, height));
    return [Math.ceil(width * factor), Math.ceil(height * factor)];
  });

export const avatarOf = (picture: Blob): Promise<Scaled | undefined> =>
  scale(picture, () => [kAvatar_px, kAvatar_px]);
