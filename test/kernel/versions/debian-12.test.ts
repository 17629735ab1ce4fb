/** Linux 6.1. */
import { testKernel } from './run-on-kernel.ts'

testKernel('bookworm')
