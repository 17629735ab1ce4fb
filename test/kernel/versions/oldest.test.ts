/** Linux 5.10, the oldest kernel that Bellwether supports. */
import { testKernel } from './run-on-kernel.ts'

testKernel('bullseye')
